package io.tailrace.contract.config;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One entry under {@code inbound}: topics of another service whose events this one receives.
 *
 * @param topics literal names, at least one
 * @param eventName a template in which {@code {header}} stands for that header's value
 * @param trustRoles whether the sender's user roles are kept
 */
public record InboundConfig(String name, List<String> topics, String eventName, boolean trustRoles, Encoding encoding) {

    /** How the values are written of the records that do not say it themselves. */
    public enum Encoding {
        /** The value is the payload. */
        PLAIN,
        /** The value is framed for a schema registry. */
        REGISTRY
    }

    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_-]{0,59}");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^{}]+)}");
    private static final String TOPICS = "." + ConfigKeys.INBOUND_TOPICS.name();

    public InboundConfig {
        topics = List.copyOf(topics);
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "has an invalid name; use 1 to 60 of a-z, 0-9, '_' and '-', starting with a letter");
        }
        if (topics.isEmpty() || !topics.stream().allMatch(Topics::isLegal)) {
            throw new IllegalArgumentException(
                    "must list its topics by name, each in 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'");
        }
        // A header may hold several segments.
        String sample = PLACEHOLDER.matcher(eventName).replaceAll("a.b");
        RowName.event(sample).match(valid -> valid, problem -> {
            throw new IllegalArgumentException("has an event-name that gives no valid name: " + problem);
        });
    }

    /**
     * Returns the entries whose events the sources of this configuration store, sorted by name. For one source, pass its
     * copy from {@link TailraceConfig#of(SourceConfig)}.
     */
    public static List<InboundConfig> of(TailraceConfig config) {
        Settings settings = Settings.of(config);
        List<InboundConfig> entries = new ArrayList<>();
        for (String name : names(settings)) {
            boolean isHere = settings.find("inbound." + name + "." + ConfigKeys.INBOUND_SOURCE.name())
                    .map(Setting::parsed)
                    .map(source -> config.sources().stream()
                            .anyMatch(each -> each.name().equals(source)))
                    .orElse(true);
            if (isHere) {
                entries.add(new InboundConfig(
                        name,
                        split(settings.get(ConfigKeys.INBOUND_TOPICS, name)),
                        settings.get(ConfigKeys.INBOUND_EVENT_NAME, name),
                        settings.get(ConfigKeys.INBOUND_TRUST_ROLES, name),
                        settings.get(ConfigKeys.INBOUND_ENCODING, name)));
            }
        }
        return List.copyOf(entries);
    }

    /** Whether any source receives events, also one that this copy of the configuration leaves out. */
    public static boolean isConfigured(TailraceConfig config) {
        return !names(Settings.of(config)).isEmpty();
    }

    /** Returns the headers that {@link #eventName} refers to. */
    public List<String> nameHeaders() {
        return PLACEHOLDER
                .matcher(eventName)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    /** Fills in {@link #eventName}. Returns empty if a header is missing; the result may be an invalid name. */
    public Optional<String> nameOf(Function<String, @Nullable String> headers) {
        StringBuilder filled = new StringBuilder();
        Matcher placeholder = PLACEHOLDER.matcher(eventName);
        while (placeholder.find()) {
            String value = headers.apply(placeholder.group(1));
            if (value == null) {
                return Optional.empty();
            }
            placeholder.appendReplacement(filled, Matcher.quoteReplacement(value));
        }
        return Optional.of(placeholder.appendTail(filled).toString());
    }

    static List<String> split(String topics) {
        return Arrays.stream(topics.split(",", -1)).map(String::strip).toList();
    }

    private static List<String> names(Settings settings) {
        return settings.below("inbound").keySet().stream()
                .filter(key -> key.endsWith(TOPICS))
                .map(key -> key.substring(0, key.length() - TOPICS.length()))
                .sorted()
                .toList();
    }
}
