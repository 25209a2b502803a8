package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.config.ValueType.InvalidValueException;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.RegistrySettings;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the section {@code contracts}, and loads the files of its directory. */
final class ContractsReader {

    private ContractsReader() {}

    static Value<ContractsConfig> read(ConfigSection section, Surroundings surroundings) {
        ConfigSection registry = section.section("registry");
        Value<Contracts> contracts = load(section, surroundings);
        Optional<RegistrySettings> settings = readRegistry(registry);
        List<String> topics = readTopics(registry);
        if (!topics.isEmpty() && isEmpty(section, ConfigKeys.CONTRACTS_DIRECTORY)) {
            registry.report("topics", "needs contracts.directory, because events are encoded by their contracts");
        }
        return section.build(() -> new ContractsConfig(
                section.get(ConfigKeys.CONTRACTS_DIRECTORY),
                contracts.get().withRounding(section.get(ConfigKeys.CONTRACTS_ROUNDING)),
                section.get(ConfigKeys.CONTRACTS_ROUNDING),
                settings,
                topics,
                registry.get(ConfigKeys.REGISTRY_SUBJECTS)));
    }

    private static Value<Contracts> load(ConfigSection section, Surroundings surroundings) {
        String location = section.value(ConfigKeys.CONTRACTS_DIRECTORY).orElse("");
        try {
            return Value.of(location.isEmpty() ? Contracts.NONE : surroundings.contracts(location));
        } catch (InvalidContractException e) {
            e.problems().forEach(problem -> section.report(ConfigKeys.CONTRACTS_DIRECTORY.name(), problem));
            return Value.missing();
        }
    }

    private static List<String> readTopics(ConfigSection registry) {
        List<String> topics = Stream.of(
                        registry.value(ConfigKeys.REGISTRY_TOPICS).orElse("").split(",", -1))
                .map(String::strip)
                .filter(topic -> !topic.isEmpty())
                .toList();
        topics.stream()
                .filter(topic -> !topic.matches("[A-Za-z0-9._*-]+"))
                .forEach(topic -> registry.report(
                        "topics", "'%s' is neither a topic's name nor a pattern such as sales-*".formatted(topic)));
        return topics;
    }

    private static Optional<RegistrySettings> readRegistry(ConfigSection registry) {
        Map<String, Secret> ssl = readSecrets(registry.section("ssl"));
        Map<String, Secret> headers = readHeaders(registry.section("headers"));
        Optional<Secret> authorization = readAuthorization(registry);
        if (isEmpty(registry, ConfigKeys.REGISTRY_URL)) {
            if (!isEmpty(registry, ConfigKeys.REGISTRY_TOPICS)
                    || authorization.isPresent()
                    || !ssl.isEmpty()
                    || !headers.isEmpty()) {
                registry.report("url", "is missing; the other settings of contracts.registry need it");
            }
            return Optional.empty();
        }
        return registry.value(ConfigKeys.REGISTRY_URL)
                .optional()
                .map(urls -> Stream.of(urls.split(",", -1)).map(URI::create).toList())
                .map(urls -> new RegistrySettings(urls, authorization, headers, ssl));
    }

    private static Map<String, Secret> readSecrets(ConfigSection section) {
        Map<String, Secret> secrets = new HashMap<>();
        section.strings().forEach((name, text) -> secrets.put(name, Secret.of(text)));
        secrets.putAll(section.fileBackedValues());
        return secrets;
    }

    private static Map<String, Secret> readHeaders(ConfigSection section) {
        Map<String, Secret> headers = readSecrets(section);
        headers.forEach((name, value) -> {
            if (name.equalsIgnoreCase("Authorization")) {
                section.report(name, "has a setting of its own; set contracts.registry.authorization instead");
            } else if (!name.matches("(?i)(?!(?:host|connection|content-.*|transfer-encoding)$)[a-z0-9._-]+")) {
                section.report(name, "is not a header that can be set; remove it");
            } else if (!value.reveal().strip().matches("[ -~]*")) {
                section.report(name, "must be one line of ASCII");
            }
        });
        return headers;
    }

    private static Optional<Secret> readAuthorization(ConfigSection registry) {
        String name = ConfigKeys.REGISTRY_AUTHORIZATION.name();
        String text = registry.value(ConfigKeys.REGISTRY_AUTHORIZATION).orElse("");
        if (text.isEmpty()) {
            return Optional.empty();
        }
        if (!text.matches("[!-~]+[ :][ -~]+")) {
            registry.report(
                    name,
                    "must be the header's whole value in one line, such as Bearer and then a token, or"
                            + " <key>:<secret> for Basic authentication");
        }
        return Optional.of(registry.secret(name, text));
    }

    /** False for an invalid value, which has been reported already. */
    private static boolean isEmpty(ConfigSection section, ConfigKey<String> key) {
        return "".equals(section.value(key).orNull());
    }

    /** Returns the addresses, separated by commas. */
    static String parseUrls(String text) throws InvalidValueException {
        if (text.isEmpty()) {
            return text;
        }
        List<String> urls = new ArrayList<>();
        for (String each : text.split(",", -1)) {
            urls.add(parseUrl(each));
        }
        if (urls.stream().map(url -> url.startsWith("https:")).distinct().count() > 1) {
            throw new InvalidValueException(
                    "mixes http and https, so a failure would send the login in clear; use one");
        }
        return String.join(",", urls);
    }

    /** Returns the address without final slashes. Errors never quote it, because it may contain a password. */
    private static String parseUrl(String text) throws InvalidValueException {
        if (text.contains("@")) {
            throw new InvalidValueException(
                    "must not contain a user or password; set contracts.registry.authorization to <user>:<password>");
        }
        String problem = "must be one address without a query, such as https://registry.example.com, or a list of them";
        try {
            URI url = new URI(text.strip().replaceFirst("/+$", ""));
            if (!String.valueOf(url.getScheme()).matches("https?")
                    || url.getHost() == null
                    || url.getPort() > 65_535
                    || url.getRawQuery() != null
                    || url.getRawFragment() != null) {
                throw new InvalidValueException(problem);
            }
            return url.toString();
        } catch (URISyntaxException _) {
            throw new InvalidValueException(problem);
        }
    }
}
