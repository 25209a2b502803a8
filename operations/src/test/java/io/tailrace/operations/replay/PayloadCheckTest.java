package io.tailrace.operations.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.record.Bytes;
import java.nio.charset.Charset;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a file of JSON gives the clean file's payload however it was saved, or a message that does not quote it. */
class PayloadCheckTest {

    private static final String PAYLOAD = "{\"name\": \"Zoë\", \"total\": 1.10}";

    @ParameterizedTest
    @ValueSource(strings = {PAYLOAD, PAYLOAD + "\n", "\uFEFF" + PAYLOAD + "\r\n", "\n  " + PAYLOAD + "\n\n"})
    void keepsEveryByteOfTheValue(String saved) {
        assertThat(PayloadCheck.asJson(Bytes.utf8(saved))).isEqualTo(Bytes.utf8(PAYLOAD));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "windows-1252"})
    void refusesAnotherEncoding(String encoding) {
        assertThatThrownBy(() -> PayloadCheck.asJson(Bytes.of(PAYLOAD.getBytes(Charset.forName(encoding)))))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("save it as UTF-8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"card": hunter}         | line 1, column
            {"card": "hunter"} {}    | line 1, column 20
            {"card": "hunter",}      | line 1, column
            {"card": "hunter"        | line 1, column
            "hunter                  | line 1, column
            {“card”: “hunter”}       | line 1, column 2
            ' '                      | the file is empty
            """)
    void refusesAnythingButOneValue(String saved, String message) {
        assertThatThrownBy(() -> PayloadCheck.asJson(Bytes.utf8(saved)))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("hunter");
    }
}
