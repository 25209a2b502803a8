package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CommandLines.Ran;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Collects the field paths and types of {@code -o json} output, for comparison with the released ones. */
final class JsonFields {

    private final Set<String> lines = new TreeSet<>();

    /** Adds the fields of one verb's output, and fails if there are none. */
    void add(String verb, Ran ran) throws JsonProcessingException {
        int before = lines.size();
        add(verb + ": ", new ObjectMapper().readTree(ran.out()));
        assertThat(lines.size()).as("fields of %s: %s", verb, ran).isGreaterThan(before);
    }

    Set<String> lines() {
        return lines;
    }

    private void add(String path, JsonNode node) {
        if (node.isArray()) {
            node.forEach(element -> add(path + "[]", element));
        }
        node.properties().forEach(field -> {
            String here = path + (path.endsWith(" ") ? "" : ".") + field.getKey();
            lines.add(here);
            if (field.getValue().isValueNode() && !field.getValue().isNull()) {
                lines.add(
                        here + " is a " + field.getValue().getNodeType().name().toLowerCase(Locale.ROOT));
            }
            add(here, field.getValue());
        });
    }
}
