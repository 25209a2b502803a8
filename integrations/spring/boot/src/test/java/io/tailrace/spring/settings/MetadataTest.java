package io.tailrace.spring.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.config.KeyDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.springframework.util.StringUtils;

/** Prints what an IDE needs for completion from the keys. {@code -Dreference.write} rewrites the two files. */
class MetadataTest {
    private static final String SHAPES = "io.tailrace.spring.settings.SectionShapes";

    /** The components of each record in SectionShapes. */
    private final Map<String, Set<String>> records = new LinkedHashMap<>();

    @Test
    void filesMatchTheKeys() throws IOException {
        compare("resources/META-INF/spring-configuration-metadata.json", metadata());
        compare("java/" + SHAPES.replace('.', '/') + ".java", shapes());
    }

    private String metadata() {
        Set<String> properties = new LinkedHashSet<>();
        List<String> hints = new ArrayList<>();
        properties.add(named("management.health.tailrace.enabled")
                .put("type", "java.lang.Boolean")
                .put("description", "Whether to enable Tailrace's health indicator.")
                .put("defaultValue", "true")
                .toString());
        for (KeyDefinition key : PropertyNames.KEYS) {
            String fixed = key.path().replaceFirst("(\\.\\*|\\[).*", "");
            String rest = key.path().substring(fixed.length());
            ObjectNode property =
                    named(PropertyNames.PREFIX + fixed).put("type", typeOf(key, fixed.replaceFirst(".*\\.", ""), rest));
            if (rest.isEmpty() || rest.equals(".*")) {
                property.put("description", key.description().replace("`", "").replaceAll("\\[(.*?)]\\(.*?\\)", "$1"));
            }
            if (rest.isEmpty() && key.defaultValue() != null) {
                property.put("defaultValue", key.defaultValue().replaceFirst("iB$", "B"));
            }
            if (rest.isEmpty() && !key.choices().isEmpty()) {
                ObjectNode hint = named(PropertyNames.PREFIX + fixed);
                var values = hint.putArray("values");
                key.choices().forEach(choice -> values.addObject().put("value", choice));
                hints.add(hint.toString());
            }
            properties.add(property.toString());
        }
        return "{\n  \"properties\": [\n    %s\n  ],\n  \"hints\": [\n    %s\n  ]\n}\n"
                .formatted(String.join(",\n    ", properties), String.join(",\n    ", hints));
    }

    /** Returns the type of a name in a key's path, given the rest of that path, and notes the records that it needs. */
    private String typeOf(KeyDefinition key, String name, String rest) {
        if (rest.startsWith(".*")) {
            return "java.util.Map<java.lang.String,%s>".formatted(typeOf(key, name, rest.substring(2)));
        } else if (rest.startsWith("[]")) {
            return "java.util.List<%s>".formatted(typeOf(key, name, rest.substring(2)));
        } else if (!rest.isEmpty()) {
            String child = rest.split("[.\\[]", -1)[1];
            String type = typeOf(key, child, rest.substring(child.length() + 1));
            records.computeIfAbsent(camelCase(name), _ -> new LinkedHashSet<>())
                    .add(type.replace(SHAPES + "$", "") + " " + StringUtils.uncapitalize(camelCase(child)));
            return SHAPES + "$" + camelCase(name);
        }
        return switch (key.kind()) {
            case TEXT, CHOICE ->
                key.path().equals("config") ? "org.springframework.core.io.Resource" : "java.lang.String";
            case NUMBER -> "java.lang.Integer";
            case BOOLEAN -> "java.lang.Boolean";
            case DURATION -> "java.time.Duration";
            case SIZE -> "org.springframework.util.unit.DataSize";
            case LIST -> "java.util.List<java.lang.String>";
        };
    }

    private String shapes() {
        StringBuilder source = new StringBuilder("""
                package io.tailrace.spring.settings;

                import java.time.Duration;
                import java.util.List;
                import java.util.Map;

                /** Lets an IDE complete the keys inside maps and lists. {@code MetadataTest} writes this file. */
                public final class SectionShapes {
                    private SectionShapes() {}
                """);
        records.forEach((name, components) -> source.append("\n    public record %s(%s) {}\n"
                .formatted(name, String.join(", ", components).replaceAll("java\\.\\w+\\.", ""))));
        return source + "}\n";
    }

    private static ObjectNode named(String name) {
        return JsonNodeFactory.instance.objectNode().put("name", name);
    }

    private static String camelCase(String name) {
        return Arrays.stream(name.split("-", -1)).map(StringUtils::capitalize).collect(Collectors.joining());
    }

    private static void compare(String name, String printed) throws IOException {
        Path file = Path.of("src/main", name);
        if (System.getProperty("reference.write") != null) {
            Files.writeString(file, printed);
        }
        assertThat(Files.readString(file))
                .as("%s is outdated; run MetadataTest with -Dreference.write, and then the formatter", file)
                .isEqualToIgnoringWhitespace(printed);
    }
}
