package io.tailrace.contract.redact;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretPathsTest {

    private static final String JSON = "application/json";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "card | {'card':1,'b':2} | {'card':null,'b':2}",
                "a.b.c | {'a': {'b' : {'c':[1,{}], 'd':1e400}}} | {'a': {'b' : {'c':null, 'd':1e400}}}",
                "items[*].card | {'items':[{'card':'x'},{'n':1},{'card':2}]} | {'items':[{'card':null},{'n':1},{'card':null}]}",
                "items[1] | {'items':[1,2,3]} | {'items':[1,null,3]}",
                "items[9].x | {'items':[1,2,3]} | {'items':[1,2,3]}",
                "[*].pin | [{'pin':1},{'pin':'2'}] | [{'pin':null},{'pin':null}]",
                "people.*.pin | {'people':{'x':{'pin':1},'y':{}}} | {'people':{'x':{'pin':null},'y':{}}}",
                // The path is absent, so the payload is unchanged.
                "a.b.c | {'a':{'x':1}, 'a ':2} | {'a':{'x':1}, 'a ':2}",
                "a.b | {'a':null} | {'a':null}",
                // The value's type does not fit the path, so the whole value is redacted.
                "a.b | {'a':'b=4711','c':1} | {'a':null,'c':1}",
                "a.b | {'a':[{'b':4711}],'c':1} | {'a':null,'c':1}",
                "a[*].b | {'a':{'b':4711},'c':1} | {'a':null,'c':1}",
                "a.b | 'text' | null",
                // Duplicate and escaped field names are all redacted.
                "card | {'card':1,'cart':2,'card':3} | {'card':null,'cart':2,'card':null}",
                "card | {'\\u0063ard':1,'c\\u0061rd':[2]} | {'\\u0063ard':null,'c\\u0061rd':null}",
                "\"a.b\".c | {'a.b':{'c':1},'a':{'b':{'c':2}}} | {'a.b':{'c':null},'a':{'b':{'c':2}}}",
                "$.headers.x | {'headers':{'x':1}} | {'headers':{'x':null}}",
                "headers.x | {'headers':{'x':1}} | {'headers':{'x':1}}",
                "$ | {'x':1} | null",
                // Another naming convention is the same name.
                "cardNo | {'card_no':1,'Card-No':2,'CARD_NO':3} | {'card_no':null,'Card-No':null,'CARD_NO':null}",
                "paid_by.id | {'paidBy':{'ID':1,'_id':2,'ids':3,'i':4}} | {'paidBy':{'ID':null,'_id':2,'ids':3,'i':4}}",
            })
    void redactsPath(String path, String json, String expected) {
        Optional<Bytes> redacted = SecretPaths.of(List.of(path)).redact(Bytes.utf8(quoted(json)), JSON);

        assertThat(redacted.map(Bytes::utf8)).contains(quoted(expected));
    }

    @Test
    void nullUnderAnotherSpellingIsNoSignOfAnEarlierRelease() {
        SecretPaths paths = SecretPaths.of(List.of("myCard.number"));

        assertThat(List.of("{'myCard':{'number':null}}", "{'my_card':{'number':null}}", "{'myCard':{'Number':null}}"))
                .map(json -> paths.hasNullSecret(Bytes.utf8(quoted(json)), JSON, Headers.empty()))
                .containsExactly(true, false, false);
    }

    @Test
    void recognizesWhatScrubbingLeaves() {
        SecretPaths paths = SecretPaths.of(List.of("a.b"));
        for (String payload : List.of("{\"a\": {\"b\": 1}}", "{\"a\": [1]}", "1", "no JSON")) {
            Bytes whole = Bytes.utf8(payload);
            Bytes scrubbed = paths.redact(whole, JSON).orElse(null);

            assertThat(paths.hasNullSecret(whole, JSON, Headers.empty()))
                    .as(payload)
                    .isFalse();
            assertThat(paths.hasNullSecret(scrubbed, JSON, Headers.empty()))
                    .as(payload)
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'card':1",
                "{'card':1}x",
                "{'card':01}",
                "{card:1}",
                "{'card':1,}",
                "",
                " ",
                "'\\x'",
                "{'a':\u0001}"
            })
    void withholdsInvalidJson(String text) {
        assertThat(SecretPaths.of(List.of("card")).redact(Bytes.utf8(quoted(text)), JSON))
                .isEmpty();
    }

    @Test
    void withholdsPayloadWithoutUtf8JsonContentType() {
        SecretPaths card = SecretPaths.of(List.of("card"));
        Bytes payload = Bytes.utf8("{}");

        assertThat(card.redact(payload, "text/plain")).isEmpty();
        assertThat(card.redact(payload, null)).isEmpty();
        assertThat(card.redact(payload, "application/json; charset=utf-16")).isEmpty();
        assertThat(card.redact(payload, "application/json; charset=\"utf-16\"")).isEmpty();
        assertThat(card.redact(payload, "application/vnd.shop+json; charset=UTF-8"))
                .contains(payload);
        assertThat(card.redact(payload, "application/json; charset=\"utf-8\"")).contains(payload);
        assertThat(card.redact(payload, "application/json;charset = \"UTF8\"; v=1"))
                .contains(payload);
        // Without payload paths, any content type passes unchanged.
        assertThat(SecretPaths.of(List.of("headers.*")).redact(payload, "text/plain"))
                .contains(payload);
    }

    @Test
    void withholdsMalformedUtf8AndExcessiveNesting() {
        SecretPaths card = SecretPaths.of(List.of("card"));
        byte[] overlong = "{\"?ard\":4711}".getBytes(StandardCharsets.ISO_8859_1);
        overlong[2] = (byte) 0xE3;

        assertThat(card.redact(Bytes.of(overlong), JSON)).isEmpty();
        assertThat(card.redact(Bytes.utf8("[".repeat(100_000)), JSON)).isEmpty();
        assertThat(card.redact(Bytes.utf8("{\"x\":" + "[".repeat(900) + "]".repeat(900) + "}"), JSON))
                .isPresent();
    }

    @Test
    void redactsCustomHeadersButNotReservedOnes() {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, "1")
                .add("Api-Key", Bytes.utf8("k-4711"))
                .add("region", Bytes.utf8("eu"))
                .build();

        Headers redacted = SecretPaths.of(List.of("headers.api-key")).redact(headers);
        assertThat(redacted.text("Api-Key")).isEmpty();
        assertThat(redacted.entries().stream().map(Headers.Entry::key)).containsExactly("ce_id", "Api-Key", "region");
        assertThat(redacted.text("region")).contains("eu");
        assertThat(SecretPaths.of(List.of("headers.*")).redact(headers).text(HeaderName.CE_ID))
                .contains("1");
        assertThat(SecretPaths.of(List.of("headers.*")).redact(headers).text("region"))
                .isEmpty();
    }

    @Test
    void redactsJsonHeadersToEmptyStrings() {
        SecretPaths key = SecretPaths.of(List.of("headers.api-key"));

        assertThat(key.redactHeaders("{ \"Api-Key\":\"k\",\"region\" : \"eu\"}"))
                .contains("{ \"Api-Key\":\"\",\"region\" : \"eu\"}");
        assertThat(SecretPaths.of(List.of("headers.*")).redactHeaders("{\"a\":\"b\"}"))
                .contains("{\"a\":\"\"}");
        assertThat(key.redactHeaders("[\"k\"]")).contains("\"\"");
        assertThat(key.redactHeaders("{\"api-key\"")).isEmpty();
    }

    @Test
    void masksDecodedAndEscapedSecrets() {
        Headers headers = Headers.builder().add("token", Bytes.utf8("t-0815")).build();
        SecretMask mask = SecretPaths.of(List.of("card", "pin", "headers.token"))
                .mask(Bytes.utf8("{\"card\":{\"no\":\"4711\\u002d0042\",\"cvc\":[7]},\"pin\":\"\"}"), JSON, headers);

        assertThat(mask.apply("no 4711-0042 or 4711\\u002d0042, cvc 7, but 17 items, t-0815"))
                .isEqualTo("no [redacted] or [redacted], cvc [redacted], but 17 items, [redacted]");
        IllegalStateException thrown =
                new IllegalStateException("x".repeat(1020) + "4711-0042", new RuntimeException("t-0815"));
        assertThat(mask.detailsOf(thrown).message()).doesNotContain("4711").doesNotContain("4711-0042");
        assertThat(mask.detailsOf(thrown).stack()).doesNotContain("t-0815").contains("SecretPathsTest");
        assertThat(mask.apply("x".repeat(256 * 1024 - 5) + "4711-0042"))
                .as("secret spans the search limit")
                .doesNotContain("4711");
    }

    @Test
    void redactsHeaderOfMovedRow() {
        Headers headers =
                Headers.builder().add("verbatim-header-token", Bytes.utf8("t")).build();

        assertThat(SecretPaths.of(List.of("headers.token")).redact(headers).entries())
                .containsExactly(new Headers.Entry("verbatim-header-token", null));
    }

    @Test
    void neverExposesTheStartOfALongSecret() {
        String secret = "4711" + "k".repeat(200_000);
        SecretMask mask =
                SecretPaths.of(List.of("key")).mask(Bytes.utf8("{\"key\":\"" + secret + "\"}"), JSON, Headers.empty());

        assertThat(mask.apply("expected " + secret + " but got " + secret)).doesNotContain("4711");
    }

    /** The texts are those of the JDBC driver, in English, French and Chinese, of psycopg, of endpoints that answer in JSON, and of JDBI. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "\n  Detail: Failing row contains (4711-00...).",
                "\n  Détail : Failing row contains (4711-00...).",
                "\n  详细：Failing row contains (4711-00...).",
                "\n  Where: JSON data, line 1: 4711-00...] [insert into vault]",
                "\nDETAIL:  Failing row contains (4711-00...).",
                "\\n  Detail: Key (card)=(\\x3437) already exists.",
                " Failing row contains (4711-00...).",
                " [statement:\"insert\", arguments:{positional:{0:4711-00[...]]"
            })
    void removesTheFieldsOfADatabaseErrorOnlyForARowWithSecrets(String fields) {
        SecretPaths card = SecretPaths.of(List.of("card"));
        SecretMask mask = card.mask(Bytes.utf8("{\"card\":\"4711-0042\"}"), JSON, Headers.empty());
        SecretMask withoutCard = card.mask(Bytes.utf8("{}"), JSON, Headers.empty());
        String error = "ERROR: null value" + fields;

        assertThat(mask.apply(error)).isEqualTo("ERROR: null value [redacted]");
        String stack = mask.detailsOf(new IllegalStateException(error, new SQLException(error)))
                .stack();
        assertThat(mask.apply(stack))
                .as("the router masks it again")
                .isEqualTo(stack)
                .doesNotContain("4711");
        assertThat(withoutCard.apply(error)).isEqualTo(error);
        assertThat(withoutCard.and(List.of("password")).apply(error)).isEqualTo(error);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"Batch entry 0 %s was aborted: no", "バッチ 0 %s はアボートしました: no", "Пакетный запрос 0 %s прерван: no"
            })
    void removesTheStatementOfABatch(String message) {
        SecretMask mask =
                SecretPaths.of(List.of("card")).mask(Bytes.utf8("{\"card\":[0,\"4711\"]}"), JSON, Headers.empty());

        assertThat(mask.apply(message.formatted("insert into vault values ('\\x34373131')")))
                .isEqualTo(message.formatted("[redacted]").replace("0", "[redacted]"));
    }

    @Test
    void masksASecretThatALibraryHasShortenedOrWrittenAsSql() {
        SecretMask mask = SecretPaths.of(List.of("keys"))
                .mask(Bytes.utf8("{\"keys\":[\"0123456789abcdefghijklmnop\",\"o'brien\"]}"), JSON, Headers.empty());

        assertThat(mask.apply("cannot bind 0123456789abcdefghi... in values ('o''brien')"))
                .isEqualTo("cannot bind [redacted]... in values ('[redacted]')");
    }

    @Test
    void masksWholeMessageForUnreadablePayload() {
        SecretMask mask = SecretPaths.of(List.of("card")).mask(Bytes.utf8("4711"), "text/plain", Headers.empty());

        assertThat(mask.apply("cannot take 4711")).isEqualTo("[redacted]");
        assertThat(mask.detailsOf(new IllegalStateException("4711")).errorClass())
                .endsWith("IllegalStateException");
        assertThat(SecretPaths.NONE.mask(Bytes.utf8("4711"), "text/plain", Headers.empty()))
                .isSameAs(SecretMask.NONE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                ".",
                "a.",
                ".a",
                "a..b",
                "a[",
                "a[x]",
                "a[-1]",
                "a b .c",
                "\"a",
                "a]b",
                "headers",
                "headers[0]",
                "headers.a.b"
            })
    void rejectsInvalidPath(String text) {
        assertThatThrownBy(() -> SecretPaths.of(List.of(text)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "' is not a valid secret path");
    }

    @Test
    void mergesMatchingPatternsAndAppliesAllToInvalidName() {
        Secrets secrets = Secrets.of(
                Map.of(
                        "sales.*", List.of("card"),
                        "sales.order.v2", List.of("pin"),
                        "stock.*", List.of("headers.*")),
                Map.of("charge", List.of("iban")));

        assertThat(secrets.ofEvent("sales.order").toString())
                .contains("card", "pin")
                .doesNotContain("headers");
        assertThat(secrets.ofEvent("sales.order.v1").toString()).contains("card", "pin");
        assertThat(secrets.ofEvent("sales.refund")).hasToString("[card]");
        assertThat(secrets.ofEvent("salesx.refund").isEmpty()).isTrue();
        assertThat(secrets.ofEvent("no name!").toString()).contains("card", "pin", "headers.*");
        assertThat(secrets.ofCommand("charge")).hasToString("[iban]");
        assertThat(secrets.ofCommand("sales.order").isEmpty()).isTrue();
        assertThatThrownBy(() -> Secrets.of(Map.of("a b", List.of()), Map.of()))
                .hasMessageContaining("'a b' is not a valid name pattern");
    }

    private static String quoted(String json) {
        return json.replace('\'', '"');
    }
}
