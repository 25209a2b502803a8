package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import io.tailrace.router.routing.ContractCheck;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.SchemaLookup;
import io.tailrace.router.routing.SchemaLookup.Rules;
import io.tailrace.router.routing.SchemaLookup.SchemaStatus;
import io.tailrace.router.topology.RouterTestDriver.OutputRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what the router decides for events with a contract, and for encoded destinations. */
class ContractRoutingTest {

    private static final String PLAIN = "plain";
    private static final String ENCODED = "encoded";
    private static final String DLQ = "shop.events.dlq";

    private static final String FITS = "{ \"total\": 1, \"card\": \"4711\" }";
    private static final String VIOLATES = "{\"total\": \"a-value\"}";

    /** The zero byte and the id 7. */
    private static final String FRAME = "\0\0\0\0\7";

    private static final Duration LONGEST_RETRY = Duration.ofMinutes(10);

    private static final Bytes SCHEMA = Bytes.utf8("""
            {"type": "object", "properties": {"total": {"type": "integer"}}, "required": ["total"]}""");

    private static final Bytes TAGGED = Bytes.utf8("""
            {"properties": {"total": {"type": "integer"}, "card": {"confluent:tags": ["PII"]}}}""");

    /** What the registry has answered for the encoded topic, by file. */
    private final Map<String, Rules> rules = new HashMap<>();

    /** By file. Other contracts have the id 7. */
    private final Map<String, SchemaStatus> schemas = new HashMap<>();

    private RouterTestDriver driver;

    ContractRoutingTest() throws InvalidContractException {
        driver = start(Map.of("both.*", List.of("card")));
    }

    private RouterTestDriver start(Map<String, List<String>> secrets) throws InvalidContractException {
        Contracts contracts = Formats.require("the test")
                .load(Map.of(
                        "plain.paid.v1.schema.json", SCHEMA,
                        "ledger.posted.v1.schema.json", SCHEMA,
                        "sales.paid.v1.schema.json", SCHEMA,
                        "sales.paid.v2.schema.json", SCHEMA,
                        "lost.paid.v1.schema.json", SCHEMA,
                        "lost.tagged.v1.schema.json", TAGGED,
                        "plain.tagged.v1.schema.json", TAGGED,
                        "sales.tagged.v1.schema.json", TAGGED,
                        "both.paid.v1.schema.json", SCHEMA));
        return RouterTestDriver.withContracts(
                new RoutesConfig(
                        RoutesConfig.Default.NONE,
                        List.of(
                                new Rule("plain.*", PLAIN),
                                new Rule("ledger.*", PLAIN).with(OnDeadLetter.HALT_KEY),
                                new Rule("sales.*", ENCODED),
                                new Rule(
                                        "both.*",
                                        Optional.of(ENCODED),
                                        Optional.of(PLAIN),
                                        PartitionKey.ORDERING_KEY,
                                        Optional.empty(),
                                        OnDeadLetter.CONTINUE,
                                        true))),
                new RedactConfig(secrets, Map.of(), RedactConfig.Scrub.ON_DONE),
                new ContractCheck(contracts, ENCODED::equals, new SchemaLookup() {
                    @Override
                    public SchemaStatus of(String topic, Contract contract) {
                        return schemas.getOrDefault(contract.file(), new SchemaLookup.Known(7));
                    }

                    @Override
                    public Map<String, Rules> rulesOf(Contract contract) {
                        Rules answer = rules.get(contract.file());
                        return answer == null ? Map.of() : Map.of(ENCODED, answer);
                    }
                }));
    }

    @AfterEach
    void close() {
        driver.close();
    }

    @Test
    void plainDestinationGetsTheSameBytes() {
        send("checked", "plain.paid", "k", FITS);
        send("free", "plain.other", "k", "no JSON");

        List<OutputRecord> delivered = driver.read(PLAIN);
        assertThat(delivered).extracting(OutputRecord::value).containsExactly(FITS, "no JSON");
        assertThat(delivered).noneMatch(record -> record.headers().has(HeaderName.ENCODED));
    }

    @Test
    void violationIsRetriedOnceAndThenNamesThePathButNotTheValue() {
        send("bad", "plain.paid", "k", VIOLATES);
        send("next", "plain.paid", "k", FITS);
        send("other", "plain.paid", "other", FITS);
        assertThat(driver.readIds(PLAIN)).containsExactly("other");
        assertThat(driver.read(DLQ)).isEmpty();

        advance();

        assertThat(driver.readIds(PLAIN)).as("the dead letter stops its key").isEmpty();
        assertThat(driver.read(DLQ)).singleElement().satisfies(letter -> {
            assertThat(letter.text(HeaderName.REASON)).isEqualTo("contract-violated");
            assertThat(letter.text(HeaderName.ATTEMPT)).isEqualTo("2");
            assertThat(letter.text(HeaderName.ERROR_MESSAGE))
                    .startsWith("plain.paid.v1.schema.json: $.total: expected integer")
                    .doesNotContain("a-value");
            assertThat(letter.value()).isEqualTo(VIOLATES);
        });
    }

    @Test
    void violationStopsItsKeyIfTheRouteSaysSo() {
        send("bad", "ledger.posted", "k", VIOLATES);
        send("next", "ledger.posted", "k", FITS);
        advance();

        assertThat(driver.readIds(DLQ)).containsExactly("bad");
        assertThat(driver.read(PLAIN)).isEmpty();
    }

    @Test
    void whatCannotBeCheckedOrEncodedIsAViolation() {
        send("null", "sales.paid", "a", null);
        send("version", "sales.paid.v3", "b", FITS);
        send("uncovered", "sales.other", "c", FITS);
        Headers binary = RouterTestDriver.rawHeaders("binary", "sales.paid", "d", RecordKind.EVENT)
                .with(HeaderName.CONTENT_TYPE, "application/octet-stream");
        driver.pipe(driver.topics.rawEvents(), binary, "d", FITS);
        advance();

        assertThat(driver.read(ENCODED)).isEmpty();
        Map<String, String> errors = new HashMap<>();
        driver.read(DLQ).forEach(letter -> errors.put(letter.id(), letter.text(HeaderName.ERROR_MESSAGE)));
        assertThat(errors.get("null")).contains("a JSON payload");
        assertThat(errors.get("binary")).contains("a JSON payload");
        assertThat(errors.get("version")).contains("a version that has a contract (1, 2)");
        assertThat(errors.get("uncovered")).contains("topic encoded is encoded", "sales.other.v1");
    }

    @Test
    void eventWithoutContractMaySendATombstone() {
        send("gone", "sales.deleted", "k", null);

        assertThat(driver.read(ENCODED)).singleElement().satisfies(record -> {
            assertThat(record.value()).isNull();
            assertThat(record.headers().has(HeaderName.ENCODED)).isFalse();
        });
    }

    @Test
    void legacyTopicAndAuditFeedKeepJson() {
        send("a", "both.paid", "k", FITS);

        OutputRecord encoded = driver.read(ENCODED).get(0);
        assertThat(encoded.value()).isEqualTo(FRAME + FITS);
        assertThat(encoded.key()).isEqualTo("k");
        assertThat(encoded.text(HeaderName.ENCODED)).isEqualTo("application/json");
        assertThat(encoded.text(HeaderName.SCHEMA)).matches("[0-9a-f]{64}");
        assertThat(encoded.text(HeaderName.CONTENT_TYPE)).isNotEqualTo("application/json");
        OutputRecord legacy = driver.read(PLAIN).get(0);
        assertThat(legacy.value()).isEqualTo(FITS);
        OutputRecord copy = driver.read("shop.audit-feed").get(0);
        assertThat(copy.value()).isEqualTo("{ \"total\": 1, \"card\": null }");
        assertThat(List.of(legacy, copy)).allSatisfy(record -> {
            assertThat(record.text(HeaderName.CONTENT_TYPE)).isEqualTo("application/json");
            assertThat(record.headers().has(HeaderName.ENCODED)).isFalse();
            assertThat(record.headers().has(HeaderName.SCHEMA)).isFalse();
        });
    }

    @Test
    void missingIdHoldsBothTopicsWithoutUsingAnAttempt() {
        schemas.put("both.paid.v1.schema.json", new SchemaLookup.Unknown("subject", 10));
        send("a", "both.paid", "k", FITS);
        send("b", "plain.paid", "k", FITS);
        schemas.put("both.paid.v1.schema.json", new SchemaLookup.Unavailable("subject", "not registered"));
        for (int i = 0; i < 5; i++) {
            advance();
        }
        assertThat(driver.read(PLAIN)).isEmpty();
        assertThat(driver.read(ENCODED)).isEmpty();
        assertThat(driver.read(DLQ)).isEmpty();

        schemas.clear();
        advance();

        assertThat(driver.readIds(PLAIN)).containsExactly("a", "b");
        assertThat(driver.readIds(ENCODED)).containsExactly("a");
    }

    @Test
    void rowsWithoutKeyWaitOnlyForTheirOwnSchema() {
        SchemaStatus unavailable = new SchemaLookup.Unavailable("subject", "no answer");
        schemas.putAll(Map.of("sales.paid.v1.schema.json", unavailable, "sales.paid.v2.schema.json", unavailable));
        send("new", "sales.paid.v2", null, FITS);
        send("old", "sales.paid", null, FITS);

        schemas.remove("sales.paid.v1.schema.json");
        advance();

        assertThat(driver.readIds(ENCODED)).containsExactly("old");
    }

    @Test
    void sizeLimitAppliesToTheEncodedRecord() {
        send("measure", "sales.paid", "k", FITS);
        OutputRecord encoded = driver.read(ENCODED).get(0);
        int size = WireSize.of(Bytes.utf8("k"), Bytes.utf8(FRAME + FITS), encoded.headers());
        driver.destinations.put(ENCODED, DestinationStatus.writable(size - 1, 1));

        send("refused", "sales.paid", "k", FITS);

        assertThat(driver.read(DLQ))
                .extracting(letter -> letter.text(HeaderName.REASON))
                .containsExactly("too-large");
    }

    @Test
    void payloadThatTheRegistryWantsEncryptedReachesNoTopic() {
        rules.put("sales.paid.v1.schema.json", Rules.CHANGE_PAYLOAD);
        schemas.put("sales.paid.v1.schema.json", new SchemaLookup.Unavailable("subject", "a rule"));
        send("fits", "sales.paid", "a", FITS);
        send("violates", "sales.paid", "b", VIOLATES);
        send("version", "sales.paid.v3", "c", FITS);
        advance();

        assertThat(driver.read(ENCODED)).isEmpty();
        assertThat(driver.read("shop.audit-feed")).isEmpty();
        assertThat(driver.read(DLQ)).singleElement().satisfies(letter -> {
            assertThat(letter.id()).isEqualTo("version");
            assertThat(letter.value()).isNullOrEmpty();
            assertThat(letter.text(HeaderName.PAYLOAD)).isEqualTo("omitted");
        });
    }

    @Test
    void deadLetterKeepsItsPayloadWithoutRulesAndTags() throws InvalidContractException {
        // If there are secrets, they alone cost an invalid name its payload.
        driver.close();
        driver = start(Map.of());
        schemas.put("sales.paid.v2.schema.json", new SchemaLookup.Unavailable("subject", "not registered"));
        send("no-route", "lost.paid", "a", FITS);
        send("no-contract", "sales.payed", "b", FITS);
        send("invalid-name", "sales paid", "c", FITS);
        send("violates", "sales.paid", "d", VIOLATES);
        send("no-version", "sales.paid.v3", "e", FITS);
        advance();

        assertThat(driver.read(DLQ))
                .extracting(OutputRecord::value)
                .containsExactlyInAnyOrder(FITS, FITS, FITS, FITS, VIOLATES);
    }

    @Test
    void deadLetterOmitsItsPayloadOnEvidenceOfARule() {
        send("tagged", "sales.tagged", "a", VIOLATES);
        send("tagged-no-route", "lost.tagged", "b", FITS);
        send("tagged-plain", "plain.tagged", "c", VIOLATES);
        advance();
        rules.put("sales.tagged.v1.schema.json", Rules.HARMLESS);
        rules.put("sales.paid.v2.schema.json", Rules.CHANGE_PAYLOAD);
        send("harmless", "sales.tagged", "d", VIOLATES);
        send("maybe-v2", "sales.paid", "e", VIOLATES);
        send("no-contract", "sales.payed", "f", FITS);
        send("unrelated", "lost.other", "g", FITS);
        advance();

        assertThat(driver.read(DLQ))
                .hasSize(7)
                .filteredOn(letter -> !"".equals(letter.value()))
                .extracting(OutputRecord::id)
                .containsExactlyInAnyOrder("tagged-plain", "harmless", "unrelated");
    }

    @Test
    void subscriptionsDeadLetterShowsNoFieldThatTheRegistryWantsEncrypted() {
        rules.put("sales.paid.v2.schema.json", Rules.CHANGE_PAYLOAD);
        List<String> names = List.of("sales.paid.v2", "ledger.posted", "plain.paid", "lost.paid");
        for (String name : names) {
            Headers dead = RouterTestDriver.rawHeaders(name, name, name, RecordKind.DEAD).toBuilder()
                    .put(HeaderName.SEQ, "1:" + names.indexOf(name))
                    .put(HeaderName.TURN, 1)
                    .put(HeaderName.REASON, "rejected")
                    .put(HeaderName.ERROR_MESSAGE, "no card 4711")
                    .put(HeaderName.ERROR_STACK, "no card 4711")
                    .build();
            driver.pipe(driver.topics.retry(RouterTestDriver.SUBSCRIPTION), dead, name, FITS);
        }

        List<OutputRecord> letters = driver.read("shop.billing.dlq");
        assertThat(letters).extracting(OutputRecord::value).containsExactly("", FITS, FITS, FITS);
        assertThat(letters.get(0).text(HeaderName.PAYLOAD)).isEqualTo("omitted");
        assertThat(letters.get(0).headers().entries())
                .noneMatch(header ->
                        header.value() != null && header.value().utf8().contains("4711"));
        assertThat(letters.get(1).text(HeaderName.ERROR_MESSAGE)).isEqualTo("no card 4711");
    }

    private void send(String id, String name, @Nullable String key, @Nullable String payload) {
        Headers headers = RouterTestDriver.rawHeaders(id, name, key, RecordKind.EVENT);
        driver.pipe(driver.topics.rawEvents(), headers, key == null ? id : key, payload);
    }

    private void advance() {
        driver.advance(LONGEST_RETRY);
        driver.advance(Duration.ofSeconds(1));
    }
}
