package io.tailrace.runtime.config;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Origin;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ReloadingCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Reads a configuration file and resolves its environment variable and file placeholders. Throws {@link InvalidConfigException}
 * with all problems found.
 */
public final class ConfigFile {

    private ConfigFile() {}

    public static TailraceConfig read(Path file) {
        TailraceConfig config = read(file.toString(), readText(file));
        ReloadingCredentials.allowConfiguredOAuth(config.kafka());
        return config;
    }

    public static String readText(Path file) {
        try {
            return TextFile.read(file);
        } catch (NoSuchFileException _) {
            throw new InvalidConfigException(file + ": does not exist");
        } catch (IOException unreadable) {
            throw new InvalidConfigException(file + ": cannot be read: " + TextFile.describeError(unreadable));
        }
    }

    public static TailraceConfig read(String name, String text) {
        return read(name, YamlTree.parse(name, text), Map.of());
    }

    public static TailraceConfig read(String name, String text, ConfigCustomizer customizer) {
        YamlTree tree = YamlTree.parse(name, text);
        Map<String, Object> root = new LinkedHashMap<>(tree.root());
        Map<String, Origin> changed = ConfigLayers.of(customizer).apply(root);
        return read(name, new YamlTree(root, tree.lines()), changed);
    }

    /** Reads flat keys, such as {@code router.routes.rules[0].topic}. */
    public static TailraceConfig read(Properties properties) {
        return read("properties", new YamlTree(PropertiesTree.of(properties), Map.of()), Map.of());
    }

    /** @param changed the origins of the keys that customizers have set */
    private static TailraceConfig read(String name, YamlTree tree, Map<String, Origin> changed) {
        Function<String, Origin> origins = key -> changed.getOrDefault(
                key,
                new Origin(
                        Origin.Kind.FILE,
                        tree.lines().containsKey(key)
                                ? name + ", line " + tree.lines().get(key)
                                : name));
        return ConfigReader.read(tree.root(), tree.lines(), new SystemEnvironment(), origins)
                .match(config -> DevPassword.addTo(config, name), problems -> {
                    throw new InvalidConfigException(name, problems);
                });
    }

    private static final class SystemEnvironment implements Surroundings {

        /** Contents of pipes and terminals, where a second read would return nothing or block forever. */
        private static final Map<Path, String> STREAM_CONTENTS = new ConcurrentHashMap<>();

        @Override
        public Optional<String> variable(String name) {
            String value = System.getenv(name);
            if (value != null && LocaleCharset.isLossy(value)) {
                throw new InvalidConfigException("$" + name + " " + LocaleCharset.ADVICE);
            }
            return Optional.ofNullable(value);
        }

        @Override
        public String file(String path) throws IOException {
            Path file = Path.of(path);
            String text = STREAM_CONTENTS.get(file);
            if (text == null) {
                boolean isStream =
                        Files.readAttributes(file, BasicFileAttributes.class).isOther();
                text = TextFile.read(file);
                if (isStream) {
                    STREAM_CONTENTS.put(file, text);
                }
            }
            return text;
        }
    }
}
