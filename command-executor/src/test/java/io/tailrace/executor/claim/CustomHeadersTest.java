package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CustomHeadersTest {

    /** The engine accepts JSON null, so the handler of such a command runs. */
    @Test
    void jsonNullMeansNoHeaders() {
        assertThat(CustomHeaders.fromJson("null")).isEmpty();
        assertThat(CustomHeaders.fromJson(null)).isEmpty();
    }

    @Test
    void headersOfARecordReachTheHandlerWhateverTheirSize() {
        String large = "x".repeat(HeaderRules.MAX_BYTES);
        Headers record = Headers.builder()
                .add("ce_id", Bytes.utf8("1"))
                .add("own", Bytes.utf8(large))
                .add("added", Bytes.utf8("y"))
                .build();
        assertThat(CustomHeaders.fromJson(CustomHeaders.toJson(record))).isEqualTo(Map.of("own", large, "added", "y"));
    }

    @Test
    void refusesWhatNoMapOfStringsCanHold() {
        for (String json : List.of("[]", "{\"a\":{}}", "{\"a\":[]}")) {
            assertThatIllegalArgumentException().as(json).isThrownBy(() -> CustomHeaders.fromJson(json));
        }
    }
}
