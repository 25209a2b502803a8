package io.tailrace.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class HeadersColumnTest {

    /** Few, so that names repeat. */
    private static final List<String> NAMES = List.of("a", "A", "b", "größe", "\"q\"", "ce_subject", "__TypeId__");

    private static final List<String> BAD_NAMES =
            List.of("", "ce_id", "Content-Type", "TAILRACE-x", "__streams.errors.x");

    /** Each value holds this word, which no problem may quote. */
    private static final String SECRET = "s3cret";

    private static final List<String> ENDINGS =
            List.of("", "\0", "\\\"\n", "\ud83d\ude00", "x".repeat(5_000), "ü".repeat(3_000));

    private static final List<String> NO_SCALARS = List.of("[\"s3cret\"]", "{\"b\":\"s3cret\",\"c\":[{}]}");

    /** A column together with the result that its members call for. */
    private record Sample(String json, Map<String, Bytes> valid, int problems) {}

    @Property(tries = 2_000)
    void keepsTheFirstValidMemberOfEachNameAndReportsEveryOther(@ForAll long seed) {
        Sample sample = sample(new Random(seed));

        HeadersColumn column = HeadersColumn.parse(sample.json());

        assertThat(new ArrayList<>(column.valid().entrySet()))
                .as("problems: %s", column.problems())
                .isEqualTo(new ArrayList<>(sample.valid().entrySet()));
        assertThat(column.problems()).hasSize(sample.problems()).noneMatch(problem -> problem.contains(SECRET));
        assertThat(column.isReadable()).isTrue();
        assertThat(column.toHeaders().sizeInBytes()).isLessThanOrEqualTo(HeaderRules.MAX_BYTES);
    }

    @Property(tries = 500)
    void aTruncatedColumnHasAProblemAndNoHeaders(@ForAll long seed) {
        Random random = new Random(seed);
        String json = sample(random).json();

        HeadersColumn column = HeadersColumn.parse(json.substring(0, random.nextInt(json.length())));

        assertThat(column.valid()).isEmpty();
        assertThat(column.problems()).isNotEmpty().noneMatch(problem -> problem.contains(SECRET));
    }

    @Test
    void nullIsAcceptedAndOtherValuesAreNoObjects() {
        HeadersColumn none = new HeadersColumn(Map.of(), List.of(), true);
        assertThat(List.of(HeadersColumn.parse(null), HeadersColumn.parse(" null"), HeadersColumn.parse("{}")))
                .containsOnly(none);
        for (String json : List.of("[]", "1", "\"a\"", "false")) {
            assertThat(HeadersColumn.parse(json).problems()).as(json).containsExactly(HeaderRules.NOT_AN_OBJECT);
        }
    }

    @Test
    void nullIsLeftOutAndAScalarIsItsTextAsWritten() {
        String json = """
                {"n": null, "traceparent": null, "n": 1.50, "e": -1E400, "zero": -0, "no": false,
                 "cut": "\\ude00a\\ud83d\\ude00\\ud83d"}""";

        HeadersColumn column = HeadersColumn.parse(json);

        assertThat(column.problems()).isEmpty();
        assertThat(column.valid().entrySet())
                .map(header -> header.getKey() + "=" + header.getValue().utf8())
                .containsExactly("n=1.50", "e=-1E400", "zero=-0", "no=false", "cut=\ufffda\ud83d\ude00\ufffd");
        assertThat(HeadersColumn.everyString(json).entries())
                .isEqualTo(column.toHeaders().entries());
    }

    @Test
    void aSecretNumberIsMaskedAndScrubbed() {
        SecretPaths secrets = SecretPaths.of(List.of("headers.*"));
        String json = "{\"pin\": 47110815, \"none\": null}";

        assertThat(secrets.mask(null, null, HeadersColumn.everyString(json)).apply("pin 47110815 is wrong"))
                .doesNotContain("47110815");
        assertThat(secrets.redactHeaders(json)).contains("{\"pin\": \"\", \"none\": null}");
    }

    @Test
    void theLimitCountsTheBytesOfNamesAndValuesHoweverTheyAreEscaped() {
        String fitting = "x".repeat(HeaderRules.MAX_BYTES - 1);
        assertThat(HeadersColumn.parse("{\"a\":" + escaped(fitting) + "}").valid())
                .containsOnlyKeys("a");
        assertThat(HeadersColumn.parse("{\"ä\":\"" + fitting + "\"}").problems())
                .containsExactly(HeaderRules.TOO_LARGE);
    }

    /** Jackson may refuse such a name before the rules see it. */
    @Test
    void aNameThatUtf8CannotEncodeIsAProblem() {
        HeadersColumn column = HeadersColumn.parse("{\"a\\ud800\":\"x\"}");
        assertThat(column.valid()).isEmpty();
        assertThat(column.problems()).hasSize(1);
    }

    @Test
    void aTextTooLongToBeParsedIsTooLargeAndNotUnreadable() {
        assertThat(HeadersColumn.parse("{\"a\": " + "[".repeat(8 * HeaderRules.MAX_BYTES)))
                .isEqualTo(new HeadersColumn(Map.of(), List.of(HeaderRules.TOO_LARGE), true));
    }

    @Test
    void nestingBeyondTheParsersLimitIsUnreadable() {
        HeadersColumn column = HeadersColumn.parse("{\"a\":\"x\",\"b\":" + "[".repeat(2_000) + "]".repeat(2_000) + "}");
        assertThat(column.isReadable()).isFalse();
        assertThat(column.valid()).isEmpty();
        assertThat(column.problems()).singleElement().asString().startsWith("headers cannot be read");
    }

    private static Sample sample(Random random) {
        StringJoiner json = new StringJoiner(", ", "{", "}");
        Map<String, Bytes> valid = new LinkedHashMap<>();
        int problems = 0;
        int bytes = 0;
        for (int left = random.nextInt(12); left > 0; left--) {
            boolean hasBadName = random.nextInt(8) == 0;
            boolean hasBadValue = random.nextInt(8) == 0;
            String name = pick(random, hasBadName ? BAD_NAMES : NAMES);
            String value = SECRET + left + pick(random, ENDINGS);
            json.add(escaped(name) + ":" + (hasBadValue ? pick(random, NO_SCALARS) : quoted(value)));
            if (bytes > HeaderRules.MAX_BYTES) {
                continue; // The rest is not read.
            }
            if (hasBadName || hasBadValue || valid.containsKey(name)) {
                problems++;
            } else {
                valid.put(name, Bytes.utf8(value));
                bytes += Bytes.utf8(name + value).length();
            }
        }
        return bytes > HeaderRules.MAX_BYTES
                ? new Sample(json.toString(), Map.of(), problems + 1)
                : new Sample(json.toString(), valid, problems);
    }

    private static String pick(Random random, List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static String quoted(String text) {
        return text.length() < 100 ? escaped(text) : '"' + text + '"';
    }

    private static String escaped(String text) {
        return text.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining("", "\"", "\""));
    }
}
