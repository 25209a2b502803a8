package io.tailrace.formats.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.record.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the parser of payloads, and the conversions of its numbers and times. */
class StrictJsonTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "{",
                "[1,]",
                "{\"a\":1,}",
                "01",
                "+1",
                "1.",
                ".5",
                "NaN",
                "'a'",
                "{a:1}",
                "1 2",
                "{} x",
                "/**/1",
                "\uFEFF1",
                "\"\t\"",
                "\"\\x\"",
                "\"\\ud800\"",
                "{\"\\udc00\":1}",
                "{\"a\":1,\"\\u0061\":1}",
                "1e1001",
                "1e-1001",
                "1e99999999999"
            })
    void refusesWhatParsersReadDifferently(String text) {
        assertThat(problem(Bytes.utf8(text))).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"22c0af22", "22eda08022", "22e922", "31003200"})
    void refusesOtherEncodings(String hex) {
        assertThat(problem(Bytes.of(HexFormat.of().parseHex(hex)))).isNotEmpty();
    }

    @Test
    void acceptsPairsAndTheReplacementCharacter() throws StrictJson.MalformedException {
        assertThat(parse("\"\\ud83d\\ude00\uFFFD\"").textValue()).isEqualTo("😀\uFFFD");
    }

    @Test
    void hasExactLimits() {
        assertThat(problem("[".repeat(100) + "]".repeat(100))).isEmpty();
        assertThat(problem("[".repeat(101) + "]".repeat(101))).isEqualTo("at most 100 levels of nesting");
        assertThat(problem("-" + "9".repeat(1_000))).isEmpty();
        assertThat(problem("9".repeat(1_001))).isEqualTo("numbers of at most 1000 digits");
        assertThat(problem("[" + "0,".repeat(Limits.VALUES - 2) + "0]")).isEmpty();
        assertThat(problem("[" + "0,".repeat(Limits.VALUES - 1) + "0]")).isEqualTo("at most 500000 values");
        assertThat(problem('"' + "a".repeat(Limits.PAYLOAD_BYTES - 2) + '"')).isEmpty();
        assertThat(problem('"' + "a".repeat(Limits.PAYLOAD_BYTES - 1) + '"')).isEqualTo("a payload of at most 8 MiB");
    }

    @Property(tries = 2_000)
    void acceptsOrRefusesAnyTextWithoutQuotingIt(
            @ForAll @StringLength(max = 12) @Chars({'{', '}', '[', ']', '"', ':', ',', '\\', '-', '.', 'e', '7', 'Q'})
                    String text) {
        assertThat(problem(text)).doesNotContain("Q", "7");
    }

    @Property
    void keepsDigitsAndScale(@ForAll BigInteger digits, @ForAll @IntRange(min = -300, max = 300) int scale)
            throws StrictJson.MalformedException {
        BigDecimal number = new BigDecimal(digits.pow(3), scale);
        assertThat(parse(number.toString()).decimalValue()).isEqualTo(number);
    }

    @Property
    void acceptsEveryFloatAsItIsPrinted(@ForAll long bits) {
        double wide = Double.longBitsToDouble(bits);
        float narrow = Float.intBitsToFloat((int) bits);
        if (Double.isFinite(wide) && Float.isFinite(narrow) && wide != 0 && narrow != 0) {
            assertThat(Numbers.toDouble(new BigDecimal(Numbers.text(wide)))).hasValue(wide);
            assertThat(Numbers.toDouble(new BigDecimal(wide))).hasValue(wide);
            assertThat(Numbers.toFloat(new BigDecimal(Numbers.text(narrow)))).hasValue(narrow);
        }
    }

    @Test
    void neverRoundsANumber() throws StrictJson.MalformedException {
        assertThat(Numbers.toDouble(new BigDecimal("9007199254740993"))).isEmpty();
        assertThat(Numbers.toDouble(new BigDecimal("1e-400"))).isEmpty();
        assertThat(Numbers.toFloat(new BigDecimal("16777217"))).isEmpty();
        assertThat(Numbers.toFloat(new BigDecimal("1e60"))).isEmpty();
        assertThat(Numbers.toLong(parse("5.0"))).hasValue(5);
        assertThat(Numbers.toLong(parse("5.1"))).isEmpty();
        assertThat(Numbers.toLong(parse("9223372036854775808"))).isEmpty();
    }

    @Property
    void readsTimesAsTheJdkWritesThem(
            @ForAll long epochNanos, @ForAll @LongRange(min = -18 * 60, max = 18 * 60) long offsetMinutes) {
        Instant time = Instant.EPOCH.plusNanos(epochNanos);
        ZoneOffset offset = ZoneOffset.ofTotalSeconds((int) offsetMinutes * 60);
        assertThat(Times.instant(DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time.atOffset(offset))))
                .isEqualTo(time);
        assertThat(Times.toUnits(time.getEpochSecond(), time.getNano(), 1_000_000_000))
                .hasValue(epochNanos);
        assertThat(Times.toUnits(time.getEpochSecond(), time.getNano(), 1_000).isPresent())
                .isEqualTo(epochNanos % 1_000_000 == 0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "Z",
                "2026-01-31T12:00:00",
                "2026-01-31T12:00Z",
                "2026-02-30T12:00:00Z",
                "2026-01-31 12:00:00Z",
                "2026-01-31T24:00:00Z",
                "2026-01-31T12:00:00.Z",
                "2026-01-31T12:00:00.0000000001Z",
                "2026-01-31T12:00:00+01",
                "2026-01-31T12:00:00+24:00",
                "2026-01-31T12:00:00*01:00",
                "-026-01-31T12:00:00Z"
            })
    void refusesOtherTimes(String text) {
        assertThat(Times.instant(text)).isNull();
    }

    private static JsonNode parse(String text) throws StrictJson.MalformedException {
        return StrictJson.parse(Bytes.utf8(text));
    }

    private static String problem(String text) {
        return problem(Bytes.utf8(text));
    }

    private static String problem(Bytes json) {
        try {
            StrictJson.parse(json);
            return "";
        } catch (StrictJson.MalformedException e) {
            return e.violation().expected();
        }
    }
}
