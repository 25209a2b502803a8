package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.redact.SecretMask;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnswerExcerptTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    private static final List<String> OWN = AnswerExcerpt.secretsOf(new WebhookConfig(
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

    @Test
    void plainWordsOfTheHeadersAndThePathAreNoSecrets() {
        Map<String, Secret> headers = Map.of(
                "X-Env", Secret.of("prod"),
                "X-Version", Secret.of("2"),
                "X-Api-Key", Secret.of("swordfish"),
                "X-Other", Secret.of("hunter2"));
        Secret url = Secret.of("https://hooks.example/v2/send-mail/");

        assertThat(AnswerExcerpt.secretsOf(new WebhookConfig(url, SECOND, SECOND, SECOND, false, headers)))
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

    private static String excerpt(byte[] body, boolean isWhole, String type, SecretMask mask) {
        return AnswerExcerpt.of(new AnswerBody.Start(body, isWhole), type, mask, OWN);
    }
}
