package io.tailrace.formats;

import static io.tailrace.formats.TestContracts.avroField;
import static io.tailrace.formats.TestContracts.check;
import static io.tailrace.formats.TestContracts.json;
import static io.tailrace.formats.TestContracts.load;
import static io.tailrace.formats.TestContracts.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that Avro and Protobuf take the JSON that applications write, and round only with the setting. */
class SpellingsTest {

    private static final Map<String, String> AVRO = Map.of(
            "millis", "['null',{'type':'long','logicalType':'timestamp-millis'}]",
            "micros", "{'type':'long','logicalType':'timestamp-micros'}",
            "local", "{'type':'long','logicalType':'local-timestamp-millis'}",
            "time", "{'type':'int','logicalType':'time-millis'}",
            "date", "{'type':'int','logicalType':'date'}",
            "duration", "{'type':'fixed','name':'D','size':12,'logicalType':'duration'}",
            "money", "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            millis             | '2026-01-31 13:00:00.25+01'            | '2026-01-31T12:00:00.250Z'
            millis             | '2026-01-31T06:30:00.000-0530'         | '2026-01-31T12:00:00Z'
            millis             | '2026-01-31T13:00+01:00[Europe/Paris]' | '2026-01-31T12:00:00Z'
            millis             | '2026-01-31 12:00:00 UTC'              | '2026-01-31T12:00:00Z'
            millis             | 1769860800250                          | '2026-01-31T12:00:00.250Z'
            micros             | 0                                      | '1970-01-01T00:00:00Z'
            local              | '2026-01-31 12:00:00,5'                | '2026-01-31T12:00:00.5'
            time               | '12:00'                                | '12:00:00'
            date               | 20484                                  | '2026-01-31'
            duration           | '2 days 00:01:01.5'                    | 'P2DT61.5S'
            'long'             | '9007199254740993'                     | 9007199254740993
            ['null','int']     | '4711'                                 | 4711
            'double'           | '1.5'                                  | 1.5
            ['long','string']  | '4711'                                 | '4711'
            ['long','bytes']   | '4711'                                 | '4711'
            ['float','double'] | 48.8566141                             | 48.8566141
            'bytes'            | '-_8'                                  | '+/8='
            'bytes'            | '\\\\x00ff'                            | 'AP8='
            BytesValue         | 'AAAA\\nAP8='                          | 'AAAAAP8='
            Timestamp          | '2026-01-31 12:00:00.123456+00'        | '2026-01-31T12:00:00.123456Z'
            Timestamp          | 1769860800.123456789                   | '2026-01-31T12:00:00.123456789Z'
            Duration           | 1.500000000                            | '1.500s'
            Duration           | 0.0                                    | '0s'
            Timestamp          | 0.0                                    | '1970-01-01T00:00:00Z'
            millis             | 0.0                                    | '1970-01-01T00:00:00Z'
            duration           | 0.0                                    | 'P0D'
            duration           | 1.500000000                            | 'PT1.5S'
            Duration           | 'PT1.5S'                               | '1.500s'
            Duration           | 'PT-0.5S'                              | '-0.500s'
            Duration           | '-00:00:01.5'                          | '-1.500s'
            Duration           | '1 day, 0:00:01'                       | '86401s'
            """)
    void aSpellingThatLosesNothingNeedsNoSetting(String type, String value, String received) throws Exception {
        assertThat(roundTrip(contract(type), field(value))).isEqualTo(field(received));
        assertThat(roundTrip(contract(type).rounding(), field(value))).isEqualTo(field(received));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            millis             | '2026-01-31T23:59:59.999999999Z'   | '2026-01-31T23:59:59.999Z'
            millis             | '2026-01-31T12:00:00.123456+00:00' | '2026-01-31T12:00:00.123Z'
            millis             | '1969-12-31 23:59:59.9999+00'      | '1969-12-31T23:59:59.999Z'
            millis             | 1769860800.123456789               | '2026-01-31T12:00:00.123Z'
            millis             | 1769860800123.456                  | '2026-01-31T12:00:00.123Z'
            micros             | '2026-01-31T12:00:00.123456789Z'   | '2026-01-31T12:00:00.123456Z'
            local              | '2026-01-31T12:00:00.123456'       | '2026-01-31T12:00:00.123'
            time               | '12:00:00.123456'                  | '12:00:00.123'
            duration           | 'PT1.2345S'                        | 'PT1.234S'
            'float'            | 48.8566141                         | 48.856613
            ['float','double'] | 0.33333333333333333333             | 0.3333333333333333
            FloatValue         | 48.8566141                         | 48.856613
            """)
    void extraDigitsNeedTheSettingThatTheViolationNames(String type, String value, String received) throws Exception {
        assertThat(check(contract(type), field(value)))
                .startsWith("$.a: expected")
                .contains("contracts.rounding");
        assertThat(roundTrip(contract(type).rounding(), field(value))).isEqualTo(field(received));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            millis     | 1769860800
            millis     | 1769860800123456
            millis     | '2026-01-31 12:00:00.123456'
            millis     | '2026-01-31 12:00:00 CST'
            millis     | '2026-01-31 12:00:00+25'
            date       | 20260131
            money      | 19.999
            'long'     | '007'
            'long'     | 1.5
            'float'    | 1e60
            duration   | ''
            Duration   | 'P1M'
            Duration   | '-1 days +02:00:00'
            Duration   | 1.5
            Timestamp  | 1769860800
            """)
    void anUnclearValueStaysAViolation(String type, String value) throws Exception {
        assertThat(check(contract(type), field(value)))
                .startsWith("$.a: expected")
                .doesNotContain("contracts.rounding");
        assertThat(check(contract(type).rounding(), field(value))).startsWith("$.a: expected");
    }

    @Property(tries = 100, shrinking = ShrinkingMode.OFF)
    void readsWhatTheJdkWritesAndSurvivesItsDamage(@ForAll Random random) throws Exception {
        Instant instant = Instant.EPOCH
                .plusNanos(random.nextLong())
                .truncatedTo(random.nextBoolean() ? ChronoUnit.NANOS : ChronoUnit.MINUTES);
        ZonedDateTime zoned = instant.atZone(
                random.nextBoolean() ? ZoneId.of("America/St_Johns") : ZoneOffset.ofHours(random.nextInt(-12, 13)));
        Duration duration = Duration.ofMillis(random.nextInt(1 << 30));
        byte[] bytes = new byte[random.nextInt(200)];
        random.nextBytes(bytes);
        String millis = instant.truncatedTo(ChronoUnit.MILLIS).toString();

        assertSame("millis", zoned.toString(), millis, random);
        assertSame(
                "millis",
                DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSxxxx", Locale.ROOT)
                        .format(zoned),
                millis,
                random);
        assertSame(
                "duration",
                String.format(
                        Locale.ROOT,
                        "%d:%02d:%02d.%03d",
                        duration.toHours(),
                        duration.toMinutesPart(),
                        duration.toSecondsPart(),
                        duration.toMillisPart()),
                duration.toString(),
                random);
        assertSame(
                "'bytes'",
                Base64.getMimeEncoder().encodeToString(bytes).replace("\r\n", "\\r\\n"),
                Base64.getEncoder().encodeToString(bytes),
                random);
    }

    private static void assertSame(String type, String text, String standard, Random random) throws Exception {
        Contract contract = contract(type);
        int place = random.nextInt(text.length() + 1);
        String damaged = text.substring(0, place)
                + "09:+-.Z []".charAt(random.nextInt(10))
                + text.substring(random.nextInt(place, text.length() + 1));

        assertThat(contract.rounding().check(json(field("'" + text + "'"))).body())
                .as(text)
                .isNotNull()
                .isEqualTo(contract.check(json(field("'" + standard + "'"))).body());
        assertThat(check(contract, field("'" + damaged + "'"))).as(damaged).doesNotContain("the check ended");
    }

    /** A type with a capital letter is one of Protobuf's well-known types. */
    private static Contract contract(String type) throws Exception {
        if (!Character.isUpperCase(type.charAt(0))) {
            return avroField(AVRO.getOrDefault(type, type));
        }
        String file = type.endsWith("Value") ? "wrappers" : type.toLowerCase(Locale.ROOT);
        return load(
                        "sales.paid.v1.proto",
                        "syntax = 'proto3'; import 'google/protobuf/%s.proto'; message Paid { google.protobuf.%s a = 1; }"
                                .formatted(file, type))
                .all()
                .get(0);
    }

    private static String field(String value) {
        return "{'a':" + value + "}";
    }
}
