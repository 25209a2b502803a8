package io.tailrace.spring.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tailrace.contract.config.ConfigReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.mock.env.MockEnvironment;

/** Binds the manual's YAML blocks that begin with {@code # application.yml}, with all their profiles active. */
class SpringSamplesTest {
    private static final Path ROOT = Path.of("../../..");
    private static final Pattern SAMPLE = Pattern.compile("(?ms)^```yaml\n(# application\\.yml.*?)^```");

    @Test
    void samplesAreValid() throws IOException {
        int samples = 0;
        for (Path page : pages()) {
            for (Matcher sample = SAMPLE.matcher(Files.readString(page)); sample.find(); samples++) {
                String yaml = sample.group(1);
                assertThatCode(() -> bind(yaml)).as("sample in %s", page).doesNotThrowAnyException();
            }
        }
        assertThat(samples).isPositive();
    }

    /** Such a key is accepted and completed whether or not any code reads it. */
    @Test
    void manualNamesEveryKeyThatOnlySpringHas() throws IOException {
        StringBuilder manual = new StringBuilder();
        for (Path page : pages()) {
            manual.append(Files.readString(page));
        }
        assertThat(SpringKeys.ALL)
                .map(key -> PropertyNames.PREFIX + key.path())
                .filteredOn(name -> manual.indexOf(name) < 0)
                .isEmpty();
    }

    private static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>(List.of(ROOT.resolve("README.md"), ROOT.resolve("examples/README.md")));
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
        }
        return pages;
    }

    private static void bind(String yaml) throws IOException {
        var environment = new MockEnvironment();
        new YamlPropertySourceLoader()
                .load("sample", new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))
                .forEach(environment.getPropertySources()::addFirst);
        Map<String, Object> root = new HashMap<>(Map.of(
                "namespace", "shop",
                "source", Map.of("database", "shop", "user", "shop"),
                "kafka", Map.of("bootstrap-servers", "kafka.invalid:9092")));
        var settings = new SpringSettings(environment);
        settings.requireKnown();
        settings.applyTo(root);
        ConfigReader.readOrThrow(root);
    }
}
