package io.tailrace.operations.replay;

import static io.tailrace.contract.name.Topics.COMMANDS;
import static io.tailrace.contract.name.Topics.EVENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.router.OutboxRouter;
import io.tailrace.router.background.HiddenDeadLetterCopier;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that rows with the same id each keep their own dead letter. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class SharedIdsTest {

    private static final String ID = TableFixture.id(1);
    private static final OperatorRequest REQUEST = new OperatorRequest("real", "operator", false);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Stack stack;
    private TableFixture tables;
    private TailraceConfig config;
    private DeadLetterFixture dlq;
    private DeadLetterAdmin letters;

    @BeforeEach
    void topics(Stack stack) throws Exception {
        this.stack = stack;
        tables = TableFixture.on(stack);
        config = DeadLetterFixture.config(
                stack.namespace(),
                stack.bootstrapServers(),
                "127.0.0.1",
                stack.postgres().port(),
                stack.database(),
                1);
        dlq = new DeadLetterFixture(config);
        letters = new DeadLetterAdmin(config);
    }

    @Test
    void lettersWithSameRowIdAreHandledIndependently() {
        List<String> values = List.of("a", "b", "c", "d", "e");
        values.forEach(value -> dlq.addAt(EVENTS, ID, config.ceSource(), values.indexOf(value), value));
        assertThat(listed(EVENTS)).isEqualTo(values);
        assertThat(letters.rowIds(EVENTS)).containsExactly(ID);
        assertThatThrownBy(() -> letters.discard(EVENTS, DeadLetterFilter.ofRows(Set.of(ID)), REQUEST))
                .hasMessageContaining("letter id");
        assertThatThrownBy(() -> letters.skip(EVENTS, DeadLetterFilter.ofRows(Set.of(ID)), REQUEST))
                .hasMessageContaining("letter id");

        letters.replay(EVENTS, selectByValue(EVENTS, "a"), REQUEST);
        letters.discard(EVENTS, selectByValue(EVENTS, "e"), REQUEST);
        assertThat(listed(EVENTS)).containsExactly("b", "c", "d");

        assertThat(new HiddenDeadLetterCopier(config, EVENTS, 0, 3).copy())
                .as("in slices")
                .isEqualTo(3);
        assertThat(compacted(EVENTS)).containsExactlyInAnyOrder("b", "c", "d");
        try (Admin admin = stack.admin()) {
            // Letters expire only where it is known that no key stops at them.
            new TopicProvisioner(admin, stack.bootstrapServers(), true).ensure(RouterTopology.changelogs(config));
        }
        letters.expire(
                EVENTS,
                DeadLetterFilter.ALL,
                Instant.now().plusSeconds(3600),
                new OperatorRequest("dry", "operator", true));
        letters.expire(EVENTS, selectByValue(EVENTS, "c"), Instant.now().plusSeconds(3600), REQUEST);
        assertThat(listed(EVENTS)).containsExactly("b", "d");

        letters.replay(EVENTS, DeadLetterFilter.ofRows(Set.of(ID)), REQUEST);
        assertThat(replayed()).containsExactly("a", "b", "d");
        assertThat(listed(EVENTS)).isEmpty();
        assertThat(compacted(EVENTS)).isEmpty();
    }

    /** Compaction deletes each hidden letter that has no copy. */
    @Test
    void copiesHiddenLettersThatExceedOneTransaction() {
        String padding = "x".repeat((int) WriteBudget.MIN_BYTES / 2);
        List<String> names = List.of("a", "b", "c", "d", "e", "f");
        names.forEach(name -> dlq.addAt(EVENTS, ID, config.ceSource(), names.indexOf(name), name + padding));

        int copies = new HiddenDeadLetterCopier(config, EVENTS, 0, 10).copy();

        assertThat(compacted(EVENTS)).map(value -> value.substring(0, 1)).containsExactlyInAnyOrderElementsOf(names);
        assertThat(stack.reader().read(config.topicNames().deadLetters(EVENTS)).size())
                .as("each copy is written once")
                .isEqualTo(names.size() + copies);
    }

    @Test
    @Tag("ci")
    void routerCopiesHiddenLettersAndTombstonesRemoveOnlyMatchingLetter() throws Exception {
        String topic = config.topicNames().deadLetters(COMMANDS);
        dlq.addAt(COMMANDS, ID, "shop/north", 1, "outdated");
        dlq.addAt(COMMANDS, ID, "shop/north", 2, "north");
        dlq.addAt(COMMANDS, ID, "shop/south", 1, "south");
        try (Part router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC());
                Admin admin = stack.admin()) {
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            // Release 0.1.0 created the topic without a compaction lag.
            AlterConfigOp noLag =
                    new AlterConfigOp(new ConfigEntry("min.compaction.lag.ms", ""), AlterConfigOp.OpType.DELETE);
            admin.incrementalAlterConfigs(Map.of(resource, List.of(noLag)))
                    .all()
                    .get();
            router.start();
            stack.reader().awaitCount(4, TIMEOUT, topic);

            assertThat(admin.describeConfigs(List.of(resource)).all().get().values())
                    .extracting(
                            settings -> settings.get("min.compaction.lag.ms").value())
                    .containsExactly("604800000");
        }
        assertThat(compacted(COMMANDS)).containsExactlyInAnyOrder("north", "south");

        dlq.addAt(COMMANDS, ID, "shop/north", 3, null);
        assertThat(listed(COMMANDS)).as("after a requeue").containsExactly("south");
        new HiddenDeadLetterCopier(config, COMMANDS, 0, 10).copy();
        assertThat(compacted(COMMANDS)).containsExactly("south");

        dlq.addAt(COMMANDS, ID, "shop/south", 4, "south again");
        dlq.addAt(COMMANDS, ID, "shop/north", 4, "north again");
        dlq.write(List.of(new ProducerRecord<>(topic, Bytes.utf8(ID).array(), null)));
        assertThat(listed(COMMANDS)).as("after a tombstone of release 0.1.0").containsExactly("south again");
        new HiddenDeadLetterCopier(config, COMMANDS, 0, 10).copy();
        assertThat(compacted(COMMANDS)).containsExactly("south again");
        assertThat(new HiddenDeadLetterCopier(config, COMMANDS, 0, 10).copy()).isZero();
    }

    @Test
    void restoresEachOmittedPayloadFromItsRawOffset() throws Exception {
        for (int n = 0; n < 2; n++) {
            stack.execute(
                    "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES ('%s', 'sales.order-placed', 'k', '%s')"
                            .formatted(ID, n));
            dlq.writeRaw(ID, Integer.toString(n), "token");
            dlq.addRedacted(ID, "omitted", 0, n);
        }
        letters.replay(EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(replayed()).containsExactly("0", "1");
    }

    @Test
    void aSharedInboxRowIsCancelledWithItsLastLetter() throws Exception {
        stack.createTopic("billing.dlq", 1);
        stack.createTopic("billing.retry", 1);
        tables.insertDeadInbox("billing", 1, "1 hour");
        dlq.addAt("billing", ID, config.ceSource(), 1, "a");
        dlq.addAt("billing", ID, config.ceSource(), 2, "b");
        letters.discard("billing", selectByValue("billing", "b"), REQUEST);
        assertThat(tables.inboxColumn(1, "status")).isEqualTo("DEAD");
        letters.discard("billing", selectByValue("billing", "a"), REQUEST);
        assertThat(tables.inboxColumn(1, "status")).isEqualTo("CANCELLED");
    }

    @Test
    void discardingAnUnreadableControlRecordDoesNotDiscardItsRow() {
        dlq.addMalformed(EVENTS, "retry-0@7", "control");
        assertThat(letters.discard(EVENTS, DeadLetterFilter.ofRows(Set.of("retry-0@7")), REQUEST)
                        .count(Outcome.CLEARED))
                .isEqualTo(1);
        assertThat(stack.reader().read(config.topicNames().retry(EVENTS))).isEmpty();
    }

    private DeadLetterFilter selectByValue(String channel, String value) {
        return DeadLetterFilter.ofRows(Set.of(letters.list(channel, DeadLetterFilter.ALL).stream()
                .filter(letter -> letter.value().utf8().equals(value))
                .findAny()
                .orElseThrow()
                .letterId()));
    }

    private List<String> listed(String channel) {
        return letters.list(channel, DeadLetterFilter.ALL).stream()
                .map(letter -> letter.value().utf8())
                .toList();
    }

    /** Returns the values that survive compaction, which are also those that release 0.1.0 reads. */
    private List<String> compacted(String channel) {
        return new CompactedTopicReader(config.kafka(), config.topicNames().deadLetters(channel))
                .read(TIMEOUT, Optional::of).values().stream()
                        .map(live -> live.value().utf8())
                        .toList();
    }

    private List<String> replayed() {
        return stack.reader().read(config.topicNames().retry(EVENTS)).stream()
                .filter(record -> record.value() != null)
                .map(record -> Bytes.of(record.value()).utf8())
                .toList();
    }
}
