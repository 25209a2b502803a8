package io.tailrace.operations.replay;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.NewerCount;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.router.lane.LaneCodec;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.RowStatus;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests counting newer events and finding stopped keys, using a prepared raw topic and changelog. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class NewerEventCounterTest {

    private static final OperatorRequest DRY = new OperatorRequest("dry", "somebody", true);
    private static final OperatorRequest STRICT = new OperatorRequest("strict", "somebody", false, true);

    /** The key at each raw offset. Rows 0, 2 and 5 are dead letters. */
    private static final List<String> KEYS = List.of("k", "j", "k", "k", "k", "j", "z", "k", "k", "j");

    private TailraceConfig config;
    private DeadLetterAdmin deadLetters;
    private Admin admin;
    private KafkaProducer<byte[], byte[]> producer;

    @BeforeEach
    void topics(Stack stack) {
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "nowhere", 1);
        DeadLetterFixture dlq = new DeadLetterFixture(config);
        deadLetters = new DeadLetterAdmin(config);
        admin = stack.admin();
        producer = KafkaClients.producer(ClientSettings.producer(config.kafka()));
        for (int n = 0; n < KEYS.size(); n++) {
            writeRaw("row-" + n, KEYS.get(n));
        }
        producer.flush();
        dlq.addEvent(0, "k");
        dlq.addEvent(2, "k");
        dlq.addEvent(5, "j");
    }

    @AfterEach
    void close() {
        producer.close();
        admin.close();
    }

    @Test
    void countsConsumedEventsThatAreNeitherDeadNorWaiting() throws Exception {
        assertThat(newer()).as("nothing consumed").isEqualTo(Map.of("row-0", "0", "row-2", "0", "row-5", "0"));
        commitRouterOffset(8);
        assertThat(newer()).as("3, 4 and 7 of k").isEqualTo(Map.of("row-0", "3", "row-2", "3", "row-5", "0"));
        commitRouterOffset(10);
        assertThat(newer()).isEqualTo(Map.of("row-0", "4", "row-2", "4", "row-5", "1"));

        admin.createTopics(List.of(new NewTopic(changelog(), 1, (short) 1)))
                .all()
                .get();
        writeChangelog("k", 7, new byte[1]);
        writeChangelog("k", 8, new byte[1]);
        writeChangelog("k", 4, new byte[1]);
        writeChangelog("k", 4, null);
        assertThat(newer())
                .as("7 and 8 are waiting, 4 has left the lane")
                .isEqualTo(Map.of("row-0", "2", "row-2", "2", "row-5", "1"));
    }

    @Test
    void detectsStoppedLongKeyAndSkipsOneOfTwoLettersWithSameId() throws Exception {
        admin.createTopics(List.of(new NewTopic(changelog(), 1, (short) 1)))
                .all()
                .get();
        String longKey = "k".repeat(600);
        new DeadLetterFixture(config).add(Topics.EVENTS, "row-2", longKey, "inline", "{}");
        writeLaneRow(longKey, 0, RowState.STOPPED);
        writeLaneRow("k", 2, RowState.STOPPED);
        List<DeadLetter> both = deadLetters.list(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of("row-2")));
        assertThat(deadLetters.findStoppedKeys(both).byRow()).hasSize(2);
        assertThat(deadLetters
                        .skip(
                                Topics.EVENTS,
                                DeadLetterFilter.ofRows(Set.of(both.get(1).letterId())),
                                new OperatorRequest("s", "operator", false))
                        .rows())
                .extracting(row -> row.letter().orderingKey().orElse("") + " " + row.outcome())
                .containsExactly("k SKIPPED");
    }

    @Test
    void skipWritesOneControlRecordAndAnAuditRecord(Stack stack) throws Exception {
        admin.createTopics(List.of(new NewTopic(changelog(), 1, (short) 1)))
                .all()
                .get();
        writeLaneRow("k", 2, RowState.STOPPED);
        writeLaneRow("k", 3, RowState.WAITING);
        writeLaneRow("k", 4, RowState.WAITING);
        writeLaneRow("j", 5, RowState.WAITING);
        assertThat(deadLetters
                        .findStoppedKeys(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL))
                        .byRow())
                .as("a dead row that is waiting again does not stop its key")
                .isEqualTo(Map.of("row-2", new StoppedKey(2, true)));
        assertThat(texts(deadLetters.skip(
                        Topics.EVENTS, DeadLetterFilter.ofRows(Set.of("row-0", "row-2", "row-5", "row-99")), DRY)))
                .isEqualTo(Map.of(
                        "row-0", "not-halted: this row does not stop its key",
                        "row-2", "would-skip: unblocks 2 newer rows",
                        "row-5", "not-halted: this row does not stop its key"));
        assertThat(stack.reader().uncommitted().read(config.topicNames().retry(Topics.EVENTS)))
                .isEmpty();

        writeLaneRow("k", 0, RowState.WAITING);
        assertThat(texts(deadLetters.skip(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of("row-2")), DRY)))
                .isEqualTo(Map.of("row-2", "not-halted: the key has an earlier row"));
        writeChangelog("k", 0, null);
        OperatorRequest request = new OperatorRequest("s", "somebody", false).because("booked\nby hand");
        assertThat(texts(deadLetters.skip(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of("row-2")), request)))
                .isEqualTo(Map.of("row-2", "skipped: unblocks 2 newer rows"));
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL))
                .as("the dead letter is kept")
                .hasSize(3);
        assertThat(stack.reader().read(config.topicNames().retry(Topics.EVENTS)))
                .singleElement()
                .satisfies(control -> assertThat(TopicReader.headers(control))
                        .containsEntry("tailrace-kind", "control")
                        .containsEntry("tailrace-control", "skip")
                        .containsEntry("tailrace-seq", "1:2")
                        .containsEntry("ce_partitionkey", "k"));
        assertThat(stack.reader().read(config.topicNames().operations()))
                .extracting(audit -> TopicReader.text(audit.value()))
                .containsExactly("skipped: of=events row=row-2 reason=no-route by=somebody why=booked by hand");
    }

    /** Two rows stop the key, and only discarding the first is reported as unblocking it. */
    @Test
    void discardDryRunReportsWhetherKeyIsUnblocked() throws Exception {
        admin.createTopics(List.of(new NewTopic(changelog(), 1, (short) 1)))
                .all()
                .get();
        writeLaneRow("k", 0, RowState.STOPPED);
        writeLaneRow("k", 2, RowState.STOPPED);
        writeLaneRow("k", 3, RowState.WAITING);
        writeLaneRow("k", 4, RowState.WAITING);
        assertThat(texts(deadLetters.discard(
                        Topics.EVENTS, DeadLetterFilter.ofRows(Set.of("row-0", "row-2", "row-5")), DRY)))
                .isEqualTo(Map.of(
                        "row-0", "would-clear: discarded, unblocks 2 newer rows",
                        "row-2", "would-clear: discarded, the key has an earlier row",
                        "row-5", "would-clear: discarded"));
    }

    private void writeLaneRow(String key, int offset, RowState state) {
        Place place = new Place(1, offset);
        RawRecord record =
                new RawRecord(config.topicNames().rawEvents(), 0, offset, Bytes.utf8(key), null, Headers.empty());
        writeChangelog(
                key,
                offset,
                LaneCodec.row(new LaneRow(place, new RowStatus(state, 0, 0, 1, 0, null), record))
                        .array());
    }

    private static Map<String, String> texts(ActionReport report) {
        return report.rows().stream()
                .collect(Collectors.toMap(row -> row.letter().rowId(), Replay.LetterResult::text));
    }

    @Test
    void strictReplayRefusesRowsThatWouldBeOutOfOrder() throws Exception {
        commitRouterOffset(9);
        ActionReport report = deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, STRICT);
        assertThat(report.rows().stream()
                        .collect(Collectors.toMap(row -> row.letter().rowId(), Replay.LetterResult::text)))
                .isEqualTo(Map.of(
                        "row-0", "newer-delivered: 4 newer rows of its key were delivered",
                        "row-2", "newer-delivered: 4 newer rows of its key were delivered",
                        "row-5", "replayed"));
        assertThat(report.isDone()).isFalse();
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL))
                .extracting(DeadLetter::rowId)
                .containsExactly("row-0", "row-2");
        ActionReport nonStrict =
                deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, new OperatorRequest("r", "somebody", false));
        assertThat(nonStrict.count(Outcome.REPLAYED)).isEqualTo(2);
        assertThat(nonStrict.rows())
                .extracting(row -> row.newer().map(NewerCount::text))
                .containsOnly(Optional.of("4"));
    }

    @Test
    void expiredRawRecordsMakeCountIncompleteAndFailStrictReplay() throws Exception {
        commitRouterOffset(10);
        TopicPartition raw = new TopicPartition(config.topicNames().rawEvents(), 0);
        admin.deleteRecords(Map.of(raw, RecordsToDelete.beforeOffset(10))).all().get();
        assertThat(newer()).isEqualTo(Map.of("row-0", "0+", "row-2", "0+", "row-5", "0+"));
        assertThat(deadLetters
                        .replay(Topics.EVENTS, DeadLetterFilter.ALL, STRICT)
                        .count(Outcome.NEWER_DELIVERED))
                .isEqualTo(3);
    }

    private Map<String, String> newer() {
        return deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, DRY).rows().stream()
                .collect(Collectors.toMap(
                        row -> row.letter().rowId(),
                        row -> row.newer().map(NewerCount::text).orElse("?")));
    }

    private void writeRaw(String id, String key) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, id)
                .put(HeaderName.CE_TYPE, "sales.order-placed")
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .put(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.KIND, "event")
                .put(HeaderName.SEQ, "1")
                .build();
        var _ = producer.send(new ProducerRecord<>(
                config.topicNames().rawEvents(),
                null,
                Bytes.utf8(key).array(),
                new byte[1],
                KafkaHeaders.toKafka(headers)));
    }

    private void commitRouterOffset(long offset) throws Exception {
        TopicPartition raw = new TopicPartition(config.topicNames().rawEvents(), 0);
        admin.alterConsumerGroupOffsets(
                        config.namespace().routerApplicationId(), Map.of(raw, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    private void writeChangelog(String key, int offset, byte @org.jspecify.annotations.Nullable [] value) {
        LaneKey lane = LaneKey.of(Topics.EVENTS, config.ceSource(), key, "row-" + offset);
        var _ = producer.send(new ProducerRecord<>(
                changelog(), lane.rowKey(new Place(1, offset)).array(), value));
        producer.flush();
    }

    private String changelog() {
        return config.namespace().routerApplicationId() + "-parked-changelog";
    }
}
