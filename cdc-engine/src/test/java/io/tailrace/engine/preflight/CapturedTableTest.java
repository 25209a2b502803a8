package io.tailrace.engine.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.schema.CapturedColumns;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CapturedTableTest {

    @Test
    void everyCapturedColumnNeedsItsNameAndAReadableType() {
        for (List<String> captured : List.of(CapturedColumns.OUTBOX, CapturedColumns.COMMAND)) {
            Map<String, String> whole = new HashMap<>(Map.of("added", "_int4"));
            captured.forEach(column -> whole.put(column, "varchar"));
            whole.putAll(Map.of("payload_binary", "bytea", "run_at", "timestamptz"));
            CapturedTable table = new CapturedTable("s", "t", captured, 1, whole, List.of());
            assertThat(table.mismatch(whole)).isEmpty();

            for (String column : captured) {
                Map<String, String> changed = new HashMap<>(whole);
                changed.put("renamed", changed.remove(column));
                assertThat(table.mismatch(changed)).contains("there is no column " + column);

                String type = "varchar".equals(whole.get(column)) ? "bytea" : "text";
                changed.put(column, type);
                assertThat(table.mismatch(changed)).contains("column " + column + " has the type " + type);
            }
        }
    }
}
