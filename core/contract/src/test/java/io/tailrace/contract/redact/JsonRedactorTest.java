package io.tailrace.contract.redact;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the limit on the number of collected secret values. */
class JsonRedactorTest {

    @Test
    void redactsAllValuesAndMasksWholeMessageAboveLimit() throws Exception {
        Bytes json = Bytes.utf8(IntStream.range(0, 5_000)
                .mapToObj(n -> "\"pin-" + n + "\"")
                .collect(Collectors.joining(",", "{\"pins\":[\"\",\" \",", "]}")));
        SecretPaths secrets = SecretPaths.of(List.of("pins[*]"));

        assertThat(JsonRedactor.find(json.array(), List.of(SecretPath.parse("pins[*]")))
                        .values()
                        .size())
                .isEqualTo(SecretMask.MAX_VALUES + 1);
        assertThat(secrets.redact(json, "application/json").orElseThrow().utf8())
                .isEqualTo("{\"pins\":[" + "null,".repeat(5_001) + "null]}");
        assertThat(secrets.mask(json, "application/json", Headers.empty()).apply("refused pin-4999"))
                .isEqualTo(SecretMask.REDACTED);
    }
}
