package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.Secret;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.executor.ExecutorTestConfigs;
import io.tailrace.testkit.TestSeed;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AnswerExcerptTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    private static final List<String> OWN = AnswerExcerpt.secretsOf(ExecutorTestConfigs.webhook(
            Secret.of("https://hooks.example/billing/T0k3nInPath?v=1&key=in%2Bquery"),
            SECOND,
            SECOND,
            SECOND,
            false,
            Map.of("Authorization", Secret.of("Bearer QQt0p/s3cret"))));

    private static final SecretMask ROW = SecretMask.NONE.and(List.of("QQZoë<b>&'", "4111111111111111"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            application/json | {"error": "no address", "id": 7}                     | no address
            application/json | {"message": "no address", "error": "Bad Request"}    | Bad Request: no address
            application/json | {"error": {"code": 7, "message": "no address"}}      | no address
            application/json | {"title": "Invalid", "detail": "no address"}         | Invalid: no address
            application/json | {"detail": [{"loc": "to"}]}                          | [{"loc":"to"}]
            application/json | {"error": true, "why": "late"}                       | {"error":true,"why":"late"}
            application/json | {}                                                   | ``
            text/plain       | 404 page not found                                   | 404 page not found
            text/plain       | 1 billing account is <closed>                        | 1 billing account is <closed>
            text/html; x=y   | <style>b{}</style><h1>Error</h1><p>a &lt; b</p>      | Error a < b
            text/plain       | bad Bearer QQt0p/s3cret, QQt0p/s3cret                | bad [redacted], [redacted]
            text/plain       | POST /billing/T0k3nInPath?v=1&key=in%2Bquery         | POST [redacted]?[redacted]
            text/plain       | token T0k3nInPath, key in+query                      | token [redacted], key [redacted]
            application/json | {"error": "QQZo\\u00eb<b>&' QQt0p\\/s3cret"}         | [redacted] [redacted]
            application/json | {"got": ["QQZo\\u00eb<b>&'", 4111111111111111]}      | {"got":["[redacted]",[redacted]]}
            text/html        | <p>QQZoë<b>&' QQZoë&lt;b&gt;&amp;&#39;</p>           | [redacted] [redacted]
            """)
    void takesTheCauseAndMasksSecrets(String type, String body, String excerpt) {
        assertThat(excerpt(body.getBytes(UTF_8), true, type, ROW)).isEqualTo(excerpt);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            # where the secret stands | its JSON in the payload | the answer | the excerpt
            in JSON, as sent       | "Stra\\u00dfe 1\\nUlm"  | {"got": "Stra\\u00dfe 1\\nUlm"}                  | {"got":"[redacted]"}
            with escaped slashes   | "MII\\/a\\nb"           | {"detail": [{"input": "MII\\/a\\nb"}]}           | [{"input":"[redacted]"}]
            in a database error    | "Stra\\u00dfe 1"        | {"error": "null value\\nDETAIL:  Row (Stra...)."} | null value [redacted]
            in its detail alone    | "Stra\\u00dfe 1"        | {"detail": "Failing row contains (Stra...)."}    | [redacted]
            in a field's name      | "Stra\\u00dfe \\"1\\""  | {"Stra\\u00dfe \\"1\\"": "unknown"}              | {"[redacted]":"unknown"}
            in JSON in a string    | "Stra\\u00dfe 1"        | {"body": "{\\"to\\": \\"Stra\\\\u00dfe 1\\"}"}   | {"body":"{\\"to\\": \\"[redacted]\\"}"}
            the same, written anew | "Stra\\u00dfe 1\\nUlm"  | {"error": "bad \\"Straße 1\\\\nUlm\\""}          | bad "[redacted]"
            in JSON within a text  | "Straße 1"              | bad {"to": "Stra\\u00DFe 1"}                     | bad {"to": "[redacted]"}
            as a number            | "1234.50"               | {"sum": 1234.50}                                 | {"sum":[redacted]}
            as a part of a number  | "1234"                  | {"sum": 12345678.5}                              | {"sum": [redacted]5678.5}
            beside the cause       | [7, "Stra\\u00dfe\\n1"] | {"pin": 7, "detail": ["Stra\\u00dfe\\n1"]}       | ["[redacted]"]
            as a JSON document     | "{\\"key\\": \\"k3y\\"}" | {"got": {"key": "k3y"}}                         | {"got":[redacted]}
            as the whole answer    | "{\\"title\\": \\"Dr\\"}" | {"title": "Dr"}                                | [redacted]
            with other blanks      | "Ann Lee"               | no Ann \t Lee here                               | no [redacted] here
            with other line breaks | "Weg 1\\nUlm"           | {"error": "no Weg 1\\r\\nUlm here"}              | no [redacted] here
            across tags            | "Weg 1\\nUlm"           | <p>no Weg 1<br> Ulm here</p>                     | no [redacted] here
            across a style         | "Ann Lee"               | <p>Ann <style>b{}</style> Lee</p>                | [redacted]
            with numbered entities | "a/b&c=ß"               | <p>no a&#x2F;b&amp;c&#061;&#223;</p>             | no [redacted]
            in JSON within HTML    | "Zo\\u00eb \\"Z\\""     | <pre>&quot;Zoë \\&quot;Z\\&quot;&quot;</pre>     | "[redacted]"
            around a shorter one   | ["1", "Weg 1 & Co"]     | <p>no Weg 1 &amp; Co</p>                         | no [redacted]
            looking like escapes   | "a\\\\nb\\"&lt;\\\\"    | {"got": "a\\\\nb\\"\\u0026lt;\\\\"}              | {"got":"[redacted]"}
            as a header was sent   | "Zoë Lee"               | bad {%22to%22:%22Zo%C3%AB%20Lee%22}              | bad {%22to%22:%22[redacted]%22}
            """)
    void noRewritingUncoversASecret(String where, String secret, String body, String excerpt) {
        String type = body.startsWith("<") ? "text/html" : "application/json";
        assertThat(excerpt(body.getBytes(UTF_8), true, type, maskOf(secret))).isEqualTo(excerpt);
    }

    @Test
    void noMixOfEscapesUncoversASecret() {
        List<String> characters =
                List.of("Q", "ß", "😀", "\n", " ", "\"", "'", "\\", "/", "&", "<", ">", "%", "n", ";");
        Random random = new Random(TestSeed.get());
        for (int i = 0; i < 500; i++) {
            String secret = random.ints(random.nextInt(2, 9), 0, characters.size())
                    .mapToObj(characters::get)
                    .collect(joining("", "Q", "Q"));
            boolean isPage = false;
            String body = "no " + secret + " here";
            for (int depth = random.nextInt(4); depth > 0; depth--) {
                isPage = random.nextBoolean();
                body = isPage
                        ? "<p>" + inHtml(body, random) + "</p>"
                        : "{\"%s\": %s}".formatted(random.nextBoolean() ? "error" : "got", inJson(body, random));
            }

            assertThat(excerpt(body.getBytes(UTF_8), true, isPage ? "text/html" : "", maskOf(inJson(secret, random))))
                    .as("%s", body)
                    .contains("no [redacted] here");
        }
    }

    private static String inJson(String text, Random random) {
        return text.codePoints()
                .mapToObj(Character::toString)
                .map(each -> !each.matches("[\\w ]") && random.nextBoolean()
                        ? each.chars().mapToObj("\\u%04x"::formatted).collect(joining())
                        : each.replaceAll("[\"\\\\/]", "\\\\$0").replace("\n", "\\n"))
                .collect(joining("", "\"", "\""));
    }

    private static String inHtml(String text, Random random) {
        return text.codePoints()
                .mapToObj(each -> each > '~' || "<>&\"'".indexOf(each) >= 0
                        ? (random.nextBoolean() ? "&#%d;" : "&#x%X;").formatted(each)
                        : Character.toString(each))
                .collect(joining());
    }

    @ParameterizedTest
    @ValueSource(strings = {"QQt0p&#x2F;s3cret", "QQt0p\\u002fs3cret", "QQt0p\\\\\\/s3cret", "QQt0p%2Fs3cret"})
    void noCutShowsAPartOfAnEscapedSecret(String secret) {
        for (int length = 0; length <= secret.length() + 1; length++) {
            byte[] cut = ("<p>bad " + (secret + " ").substring(0, length)).getBytes(UTF_8);
            assertThat(excerpt(cut, false, "text/html", SecretMask.NONE)).isIn("bad", "bad [redacted]");
        }
    }

    @Test
    void aRowWhoseSecretsAreUnknownHidesTheWholeAnswer() {
        assertThat(excerpt("{\"error\": \"late\"}".getBytes(UTF_8), true, "", maskOf("no JSON")))
                .isEqualTo("[redacted]");
    }

    @Test
    void plainWordsOfTheHeadersAndThePathAreNoSecrets() {
        Map<String, Secret> headers = Map.of(
                "X-Env", Secret.of("prod"),
                "X-Version", Secret.of("2"),
                "X-Api-Key", Secret.of("swordfish"),
                "X-Other", Secret.of("hunter2"));
        Secret url = Secret.of("https://hooks.example/v2/send-mail/");

        assertThat(AnswerExcerpt.secretsOf(ExecutorTestConfigs.webhook(url, SECOND, SECOND, SECOND, false, headers)))
                .containsExactlyInAnyOrder("swordfish", "hunter2");
    }

    @Test
    void anythingButUtf8GivesOnlyItsType() {
        assertThat(excerpt("QQZoë<b>&'".getBytes(ISO_8859_1), true, "text/plain; charset=latin1", ROW))
                .isEqualTo("(text/plain)");
        assertThat(excerpt("QQt0p/s3cret".getBytes(UTF_16LE), true, "anything at all", ROW))
                .isEqualTo("(not text)");
    }

    @Test
    void aDeeplyNestedCauseIsQuotedAsItIs() {
        byte[] body = ("{\"error\":".repeat(800) + "\"late\"" + "}".repeat(800)).getBytes(UTF_8);
        assertThat(excerpt(body, true, "application/json", ROW)).startsWith("{\"error\":");
    }

    @Test
    void aCutBodyOfARowWithSecretsGivesNothing() {
        byte[] cut = "{\"error\": \"QQZo\\u00eb<b>&' is".getBytes(UTF_8);
        assertThat(excerpt(cut, false, "application/json", ROW)).isEmpty();
    }

    @Test
    void noCutShowsAPartOfASecret() {
        byte[] body = "é QQt0p/s3cret".getBytes(UTF_8);
        for (int length = 2; length <= body.length; length++) {
            assertThat(excerpt(Arrays.copyOf(body, length), false, "", SecretMask.NONE))
                    .isIn("é", "é [redacted]");
        }
        for (int before = AnswerExcerpt.MAX_LENGTH - 15; before <= AnswerExcerpt.MAX_LENGTH; before++) {
            assertThat(excerpt(("x".repeat(before) + "QQt0p/s3cret and more").getBytes(UTF_8), true, "", ROW))
                    .doesNotContain("Q")
                    .hasSize(AnswerExcerpt.MAX_LENGTH)
                    .endsWith("…");
        }
    }

    @Test
    void anyBodyGivesOneShortLineWithoutSecrets() {
        List<String> parts = List.of(
                "QQt0p/s3cret",
                "QQZoë<b>&'",
                "{",
                "}",
                "[",
                "]",
                "\"",
                "\"error\":",
                "<",
                ">",
                "<style",
                "\n",
                "\033",
                "\u202E",
                " ",
                "&lt;",
                "😀",
                "word",
                "\\",
                "[".repeat(2_000));
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            StringBuilder body = new StringBuilder();
            random.ints(random.nextInt(12), 0, parts.size()).forEach(part -> body.append(parts.get(part)));
            String type = random.nextBoolean() ? "text/html" : "application/json";
            String excerpt = excerpt(body.toString().getBytes(UTF_8), true, type, ROW);

            assertThat(excerpt).as("%s", body).doesNotContain("QQ", "\n", "\033", "\u202E");
            assertThat(excerpt.codePoints().count()).isLessThanOrEqualTo(AnswerExcerpt.MAX_LENGTH);
        }
    }

    private static SecretMask maskOf(String secretAsJson) {
        return SecretPaths.of(List.of("secret"))
                .mask(Bytes.utf8("{\"secret\": " + secretAsJson + "}"), "application/json", Headers.empty());
    }

    private static String excerpt(byte[] body, boolean isWhole, String type, SecretMask mask) {
        return AnswerExcerpt.of(new AnswerBody.Start(body, isWhole), type, mask, OWN);
    }
}
