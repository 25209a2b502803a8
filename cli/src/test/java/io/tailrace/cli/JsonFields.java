package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner.CliResult;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Collects the field paths and types of {@code -o json} output, for comparison with the released ones. */
final class JsonFields {

    private final Set<String> lines = new TreeSet<>();

    /** Adds the fields of one verb's output, and fails if there are none. */
    void add(String verb, CliResult result) throws JsonProcessingException {
        JsonNode output = new ObjectMapper().readTree(result.out());
        assertThat(output.size()).as("fields of %s: %s", verb, result).isPositive();
        add(verb + ": ", output);
    }

    Set<String> lines() {
        return lines;
    }

    private void add(String path, JsonNode node) {
        if (node.isArray()) {
            node.forEach(element -> add(path + "[]", element));
        }
        node.properties().forEach(field -> {
            String fieldPath = path + (path.endsWith(" ") ? "" : ".") + field.getKey();
            lines.add(fieldPath);
            if (field.getValue().isValueNode() && !field.getValue().isNull()) {
                lines.add(fieldPath + " is a "
                        + field.getValue().getNodeType().name().toLowerCase(Locale.ROOT));
            }
            add(fieldPath, field.getValue());
        });
    }
}
