package io.tailrace.contract;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SafeTextTest {

    /** Line terminators, 7-bit and 8-bit terminal escapes, and bidirectional controls. */
    @ParameterizedTest
    @ValueSource(
            strings = {"\n", "\r", "\u000B", "\f", "\u0085", "\u2028", "\u2029", "\u001B", "\u009B", "\u202E", "\u2066"
            })
    void replacesControlCharacters(String control) {
        assertThat(SafeText.of("k" + control + "ERROR")).isEqualTo("k?ERROR");
        assertThat(SafeText.singleLine("k" + control + control + "ERROR")).isEqualTo("k ERROR");
        assertThat(SafeText.multiLine("k" + control + "\n\tat"))
                .isEqualTo(control.equals("\n") ? "k\n\n\tat" : "k \n\tat");
    }

    @Test
    void keepsPrintableTextAndTruncatesLongIds() {
        String text = "Müller, 東京, می\u200Cخواهم 👩\u200D🚀";
        assertThat(SafeText.of(text)).isEqualTo(text);
        assertThat(SafeText.singleLine(text)).isEqualTo(text);
        assertThat(SafeText.of(null)).isEmpty();
        assertThat(SafeText.of("x".repeat(200))).hasSize(101).endsWith("…");
    }
}
