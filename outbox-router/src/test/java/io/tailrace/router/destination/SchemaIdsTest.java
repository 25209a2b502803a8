package io.tailrace.router.destination;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryRule;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.SchemaLookup.Known;
import io.tailrace.router.routing.SchemaLookup.Rules;
import io.tailrace.router.routing.SchemaLookup.SchemaStatus;
import io.tailrace.router.routing.SchemaLookup.Unavailable;
import io.tailrace.router.routing.SchemaLookup.Unknown;
import io.tailrace.testkit.MutableClock;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Tests which id each sequence of a registry's answers leads to. {@code ContractPipelineTest} has a real registry. */
class SchemaIdsTest {

    private static final String TOPIC = "sales";
    private static final String AVRO = """
            {"type": "record", "name": "Paid", "fields": [{"name": "iban", "type": "string"%s}]}""";

    private final MutableClock clock = MutableClock.at(Instant.parse("2026-01-01T00:00:00Z"));
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final RouterMetrics metrics = new RouterMetrics(meters, clock);
    private final Answers answers = new Answers();
    private final Contract paid;
    private final Contract placed;
    private SchemaIds ids = start("http://registry");

    SchemaIdsTest() throws InvalidContractException {
        List<Contract> contracts = Formats.require("the test")
                .load(Map.of(
                        "sales.paid.v1.schema.json", Bytes.utf8("{\"type\": \"object\"}"),
                        "sales.placed.v1.schema.json", Bytes.utf8("{\"type\": \"array\"}")))
                .all();
        paid = contracts.get(0);
        placed = contracts.get(1);
        answers.ids.put(paid.file(), 1);
    }

    @Test
    void unregisteredSchemaIsReportedUntilItIsPublished() {
        assertThat(ids.of(TOPIC, placed)).isInstanceOf(Unknown.class);
        assertThat(checked(placed)).isInstanceOf(Unavailable.class);
        assertThat(checked(paid)).isEqualTo(new Known(1));
        assertThat(ids.describeUnavailable().orElseThrow())
                .contains("sales.placed.v1.schema.json in subject sales-sales.placed", "tailrace contracts publish");
        assertThat(meters.get("tailrace.router.topic.down")
                        .tags("topic", TOPIC, "state", "no-schema")
                        .gauges())
                .hasSize(1);
        assertThat(gauge("destinations.down")).isOne();

        answers.ids.put(placed.file(), 2);
        clock.advance(Duration.ofSeconds(5));

        assertThat(checked(placed)).isEqualTo(new Known(2));
        assertThat(ids.describeUnavailable()).isEmpty();
        assertThat(meters.find("tailrace.router.topic.down").gauges()).isEmpty();
    }

    @Test
    void knownIdOutlastsAnOutageAndARestart() {
        checked(paid);
        answers.isDown = true;
        clock.advance(Duration.ofHours(1));
        assertThat(checked(paid)).isEqualTo(new Known(1));
        assertThat(gauge("unconfirmed.schemas")).isOne();

        ids = start("http://registry");
        assertThat(ids.of(TOPIC, paid)).as("before the registry was tried").isInstanceOf(Unknown.class);
        assertThat(checked(paid)).isEqualTo(new Known(1));
        assertThat(checked(placed)).isEqualTo(new Unavailable("sales-sales.placed", "no answer"));

        ids = start("http://another");
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);
    }

    @Test
    void restartDuringAnOutageWaitsForOneRequestOnly() {
        answers.ids.put(placed.file(), 2);
        checked(paid);
        checked(placed);
        answers.isDown = true;
        answers.requests = 0;
        ids = start("http://registry");

        assertThat(List.of(checked(paid), checked(placed))).containsExactly(new Known(1), new Known(2));
        assertThat(answers.requests).isOne();
    }

    @Test
    void lostIdIsWithdrawnForGood() {
        checked(paid);
        answers.ids.clear();
        // A clock that is set back delays nothing.
        clock.set(clock.instant().minusSeconds(30));
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);
        assertThat(meters.get("tailrace.router.lost.schemas").counter().count()).isOne();

        answers.isDown = true;
        ids = start("http://registry");
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);

        answers.isDown = false;
        answers.ids.put(paid.file(), 5);
        clock.advance(Duration.ofSeconds(5));
        assertThat(checked(paid)).isEqualTo(new Known(5));
    }

    @Test
    void lostIdIsNotTakenFromAStoreThatCouldNotBeWritten() {
        checked(paid);
        answers.isStoreReadOnly = true;
        answers.ids.clear();
        clock.advance(Duration.ofSeconds(30));
        checked(paid);

        answers.isDown = true;
        clock.advance(Duration.ofSeconds(5));
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);
    }

    @Test
    void storedIdIsNotUsedIfTheRegistryHasChangedIt() {
        checked(paid);
        answers.ids.put(paid.file(), 9);
        ids = start("http://registry");

        assertThat(checked(paid)).isEqualTo(new Known(9));
    }

    @Test
    void schemaThatNoRowAsksForIsNoLongerReported() {
        checked(placed);
        clock.advance(Duration.ofMinutes(15));
        ids.checkNext();

        assertThat(ids.describeUnavailable()).isEmpty();
        assertThat(gauge("destinations.down")).isZero();
    }

    @Test
    void ruleThatEncryptsEndsTheUseOfAnIdEvenInAnOutage() {
        assertThat(ids.rulesOf(paid)).as("before any answer").isEmpty();
        assertThat(ids.checkNext()).as("a dead letter starts no lookup").isFalse();
        answers.rules = List.of(new RegistryRule("positive", "CEL", false));
        assertThat(checked(paid)).isEqualTo(new Known(1));
        assertThat(ids.rulesOf(paid)).isEmpty();

        answers.rules = List.of(new RegistryRule("protect", "ENCRYPT", true));
        clock.advance(Duration.ofHours(1));
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);
        assertThat(ids.describeUnavailable().orElseThrow()).contains("the rule protect (ENCRYPT)");

        answers.isDown = true;
        ids = start("http://registry");
        assertThat(ids.rulesOf(paid)).containsEntry(TOPIC, Rules.CHANGE_PAYLOAD);
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);

        answers.isDown = false;
        clock.advance(Duration.ofSeconds(5));
        assertThat(checked(paid)).isInstanceOf(Unavailable.class);

        answers.rules = List.of();
        clock.advance(Duration.ofSeconds(5));
        assertThat(checked(paid)).isEqualTo(new Known(1));
        assertThat(start("http://registry").rulesOf(paid)).isEmpty();
    }

    @Test
    void ruleIsKnownToOtherRoutersAndWithoutAStore() {
        SchemaIds other = start("http://registry");
        answers.rules = List.of(new RegistryRule("protect", "ENCRYPT", true));
        answers.isStoreReadOnly = true;
        checked(paid);
        assertThat(ids.rulesOf(paid)).containsEntry(TOPIC, Rules.CHANGE_PAYLOAD);

        answers.isStoreReadOnly = false;
        clock.advance(Duration.ofSeconds(30));
        checked(paid);
        other.checkNext();
        assertThat(other.rulesOf(paid)).containsEntry(TOPIC, Rules.CHANGE_PAYLOAD);
        assertThat(other.rulesOf(placed)).isEmpty();
    }

    @Test
    void tagsStayHarmlessAfterARestartUntilTheyChange() throws Exception {
        Contract tagged = load("sales.paid.v1.avsc", AVRO.formatted(", \"confluent:tags\": [\"A\"]"));
        Contract changed = load("sales.paid.v1.avsc", AVRO.formatted(", \"confluent:tags\": [\"B\"]"));
        checked(tagged);
        assertThat(ids.rulesOf(tagged)).as("unregistered").isEmpty();

        answers.ids.put(tagged.file(), 1);
        clock.advance(Duration.ofSeconds(5));
        checked(tagged);
        ids = start("http://registry");
        assertThat(ids.rulesOf(tagged)).containsEntry(TOPIC, Rules.HARMLESS);
        assertThat(ids.rulesOf(changed)).isEmpty();
    }

    @Test
    void contractsOfOneSchemaShareTheLossOfItsIdButNoRefusal() throws Exception {
        String text = "syntax = 'proto3'; message Paid {} message Placed {}";
        Contract harmless = load("sales.paid.v1.proto", text);
        Contract refused = load("sales.placed.v1.proto", text);
        answers.ids.putAll(Map.of(harmless.file(), 1, refused.file(), 1));
        var source = new SchemaIds.Source(answers, URI.create("http://registry"), (topic, _) -> topic, answers);
        ids = new SchemaIds(source, metrics, clock, () -> {});
        checked(harmless);
        answers.rules = List.of(new RegistryRule("protect", "ENCRYPT", true));
        checked(refused);

        answers.isDown = true;
        ids = new SchemaIds(source, metrics, clock, () -> {});
        assertThat(checked(harmless)).isEqualTo(new Known(1));
        assertThat(checked(refused)).isInstanceOf(Unavailable.class);
        String shared = "subject http://registry sales " + harmless.fingerprint();
        assertThat(answers.stored).as("for routers of 0.4").containsEntry(shared, "1");

        answers.stored.put(shared, "");
        ids = new SchemaIds(source, metrics, clock, () -> {});
        assertThat(checked(harmless)).as("after a loss").isInstanceOf(Unavailable.class);
    }

    @Test
    void contractThatWasTaggedDuringAnOutageWaitsForTheRegistry() throws Exception {
        Contract plain = load("sales.paid.v1.avsc", AVRO.formatted(""));
        Contract tagged = load("sales.paid.v1.avsc", AVRO.formatted(", \"confluent:tags\": [\"PII\"]"));
        assertThat(tagged.fingerprint()).isEqualTo(plain.fingerprint());
        answers.ids.put(plain.file(), 1);
        checked(plain);
        answers.isDown = true;

        ids = start("http://registry");
        assertThat(checked(tagged)).isInstanceOf(Unavailable.class);

        ids = start("http://registry");
        assertThat(checked(plain)).isEqualTo(new Known(1));
    }

    @Test
    void idsAreSharedWithRoutersThatKnowNoRules() {
        String key = "subject http://registry sales-sales.paid " + paid.fingerprint();
        checked(paid);
        assertThat(answers.stored).containsEntry(key, "1");

        answers.stored.keySet().retainAll(List.of(key));
        answers.isDown = true;
        ids = start("http://registry");
        assertThat(checked(paid)).isEqualTo(new Known(1));

        answers.isDown = false;
        answers.rules = List.of(new RegistryRule("protect", "ENCRYPT", true));
        clock.advance(Duration.ofSeconds(5));
        checked(paid);
        answers.stored.put(key, "1");
        answers.isDown = true;
        ids = start("http://registry");
        assertThat(checked(paid)).as("stored again after a refusal").isInstanceOf(Unavailable.class);
    }

    private static Contract load(String file, String text) throws InvalidContractException {
        return Formats.require("the test")
                .load(Map.of(file, Bytes.utf8(text)))
                .all()
                .get(0);
    }

    private SchemaIds start(String url) {
        var source = new SchemaIds.Source(
                answers, URI.create(url), (topic, contract) -> topic + "-" + contract.name(), answers);
        return new SchemaIds(source, metrics, clock, () -> {});
    }

    private SchemaStatus checked(Contract contract) {
        ids.of(TOPIC, contract);
        for (int checks = 0; ids.checkNext(); checks++) {
            assertThat(checks).as("each schema is checked once").isLessThan(2);
        }
        return ids.of(TOPIC, contract);
    }

    private double gauge(String name) {
        return meters.get("tailrace.router." + name).gauge().value();
    }

    private static final class Answers implements Registry, SchemaStore {

        private final Map<String, Integer> ids = new HashMap<>();
        private final Map<String, String> stored = new HashMap<>();
        private boolean isDown;
        private boolean isStoreReadOnly;
        private int requests;
        private List<RegistryRule> rules = List.of();

        @Override
        public List<RegistryRule> rules(String subject, OptionalInt id, Contract contract) {
            return rules;
        }

        @Override
        public OptionalInt find(String subject, Contract contract) throws RegistryUnavailableException {
            requests++;
            if (isDown) {
                throw new RegistryUnavailableException("no answer");
            }
            Integer id = ids.get(contract.file());
            return id == null ? OptionalInt.empty() : OptionalInt.of(id);
        }

        @Override
        public boolean confirms(int id, Contract contract) throws RegistryUnavailableException {
            return find("", contract).equals(OptionalInt.of(id));
        }

        @Override
        public int publish(String subject, Contract contract) {
            throw new AssertionError("a router only reads");
        }

        @Override
        public Decoded decode(Bytes framed, String label) {
            throw new AssertionError("a router does not decode");
        }

        @Override
        public Optional<String> get(String key) {
            return Optional.ofNullable(stored.get(key));
        }

        @Override
        public void put(String key, String text) {
            if (!isStoreReadOnly) {
                stored.put(key, text);
            }
        }
    }
}
