package io.tailrace.operations.replay;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.testkit.ClientCensus;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests actions on dead letters that stop their key, without router state or with an unknown source. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class StoppedKeyActionsTest {

    private static final String BILLING = "billing";
    private static final OperatorRequest REQUEST = new OperatorRequest("order", "somebody", false);
    private static final OperatorRequest DRY = new OperatorRequest("dry", "somebody", true);
    private static final Duration OLD = Duration.ofDays(40);

    private Stack stack;
    private TableFixture tables;
    private TailraceConfig config;
    private DeadLetterAdmin letters;

    @BeforeEach
    void tables(Stack stack) throws Exception {
        this.stack = stack;
        tables = TableFixture.on(stack);
        config = subscribing(tables.config);
        letters = new DeadLetterAdmin(config);
    }

    @Test
    void skipUnblocksKeyThatTableMarksAsStopped() throws Exception {
        DeadLetterFixture dlq = new DeadLetterFixture(config);
        deadDelivery(1, true);
        tables.insertInbox(BILLING, 2, "k", 2, "NULL", 2);
        deadDelivery(3, false);
        deadCommand(11, true);
        for (int n : List.of(1, 3)) {
            dlq.add(BILLING, id(n), "k", "inline", "{}");
        }
        dlq.add(Topics.COMMANDS, id(11), "k", "inline", "{}");

        assertThat(letters.findStoppedKeys(letters.list(BILLING, DeadLetterFilter.ALL)))
                .isEqualTo(new StoppedKeys(Map.of(id(1), new StoppedKey(1, true)), true));
        assertThat(texts(letters.skip(BILLING, DeadLetterFilter.ofRows(Set.of(id(1), id(3))), DRY)))
                .isEqualTo(Map.of(
                        id(1), "would-skip: unblocks 1 newer rows",
                        id(3), "not-halted: this row does not stop its key"));
        assertThat(texts(letters.skip(BILLING, DeadLetterFilter.ofRows(Set.of(id(1))), REQUEST)))
                .isEqualTo(Map.of(id(1), "skipped: unblocks 1 newer rows"));
        assertThat(tables.inboxColumn(1, "halts")).isEqualTo("f");
        assertThat(texts(letters.skip(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(id(11))), REQUEST)))
                .isEqualTo(Map.of(id(11), "skipped: unblocks 0 newer rows"));
        assertThat(tables.column(11, "halts")).isEqualTo("f");
    }

    @Test
    void skipReadsTheChangelogOnceForAllBatches() throws Exception {
        ClientCensus census = new ClientCensus();
        Map<String, Object> tree = new HashMap<>(DeadLetterFixture.tree(
                stack.namespace(),
                stack.bootstrapServers(),
                "127.0.0.1",
                stack.postgres().port(),
                stack.database(),
                1));
        tree.put("kafka", Map.of("bootstrap-servers", stack.bootstrapServers(), "properties", census.properties()));
        TailraceConfig counted = subscribing(ConfigReader.readOrThrow(tree));
        DeadLetterFixture dlq = new DeadLetterFixture(counted);
        String changelog = StoredRowPrefix.changelog(counted.namespace());
        try (Admin admin = stack.admin()) {
            admin.createTopics(List.of(new NewTopic(changelog, 1, (short) 1)))
                    .all()
                    .get();
        }
        dlq.write(List.of(new ProducerRecord<>(changelog, new byte[0])));
        int dead = 2 * DeadLetterTransactions.BATCH_ROWS + 1;
        dlq.addAll(
                BILLING,
                IntStream.rangeClosed(1, dead).mapToObj(TableFixture::id).toList(),
                "rejected");
        deadDelivery(dead, true);

        var report = new DeadLetterAdmin(counted)
                .skip(BILLING, DeadLetterFilter.ALL.withText(Optional.of("rejected")), REQUEST);

        assertThat(report.rows()).hasSize(dead);
        assertThat(report.count(Replay.Outcome.SKIPPED)).isOne();
        assertThat(census.recordsRead(changelog))
                .as("once to see that there is work, and once when other operators are fenced")
                .isEqualTo(2);
    }

    @Test
    void expiryKeepsLettersThatStopOrMayStopTheirKey() throws Exception {
        DeadLetterFixture dlq = new DeadLetterFixture(config);
        deadDelivery(1, true);
        deadDelivery(2, false);
        deadCommand(11, true);
        deadCommand(12, false);
        for (int n : List.of(1, 2)) {
            dlq.addAged(BILLING, id(n), "k", OLD);
        }
        for (int n : List.of(11, 12)) {
            dlq.addAged(Topics.COMMANDS, id(n), "k", OLD);
        }
        // For events, only the router's state shows whether a key is stopped.
        dlq.addAged(Topics.EVENTS, id(21), "k", OLD);
        dlq.addAged(Topics.EVENTS, id(22), null, OLD);

        Map.of(BILLING, 2, Topics.COMMANDS, 12, Topics.EVENTS, 22)
                .forEach((channel, expired) -> assertThat(letters.expire(
                                        channel,
                                        DeadLetterFilter.ALL,
                                        Instant.now().minus(Duration.ofDays(30)),
                                        REQUEST)
                                .rows())
                        .as(channel)
                        .extracting(row -> row.letter().rowId(), Replay.LetterResult::outcome)
                        .containsExactly(tuple(id(expired), Replay.Outcome.CLEARED)));

        assertThat(tables.inboxColumn(1, "concat(status, halts)")).isEqualTo("DEADt");
        assertThat(tables.inboxColumn(2, "status")).isEqualTo("CANCELLED");
        assertThat(tables.column(11, "concat(status, halts)")).isEqualTo("DEADt");
        assertThat(tables.column(12, "status")).isEqualTo("CANCELLED");
    }

    @Test
    void skipAndDiscardIgnoreLetterOfUnconfiguredSource() throws Exception {
        DeadLetterFixture elsewhere = new DeadLetterFixture(elsewhere());
        elsewhere.add(BILLING, id(1), "k", "inline", "{}");
        String foreign =
                "not-found: source %s is not configured".formatted(elsewhere().ceSource());
        for (OperatorRequest request : List.of(DRY, REQUEST)) {
            assertThat(texts(letters.discard(BILLING, DeadLetterFilter.ofRows(Set.of(id(1))), request)))
                    .isEqualTo(Map.of(id(1), foreign));
            assertThat(texts(letters.skip(BILLING, DeadLetterFilter.ofRows(Set.of(id(1))), request)))
                    .isEqualTo(Map.of(id(1), foreign));
        }
        assertThat(letters.discard(
                                BILLING,
                                DeadLetterFilter.ofRows(Set.of(id(1))).withSources(Set.of(config.ceSource())),
                                REQUEST)
                        .rows())
                .as("excluded by the source filter")
                .isEmpty();
        assertThat(letters.list(BILLING, DeadLetterFilter.ALL)).hasSize(1);
        assertThat(stack.reader().read(config.topicNames().retry(BILLING))).isEmpty();
        assertThat(stack.reader().read(config.topicNames().operations())).isEmpty();
    }

    @Test
    void findsRowsOfRenamedDatabaseInTheOnlySource() throws Exception {
        DeadLetterFixture before = new DeadLetterFixture(elsewhere());
        for (int n : List.of(1, 2)) {
            deadDelivery(n, true);
            tables.updateInbox(n, "source = '" + elsewhere().ceSource() + "', ordering_key = 'k" + n + "'");
            before.add(BILLING, id(n), "k" + n, "inline", "{}");
        }
        assertThat(texts(letters.skip(BILLING, DeadLetterFilter.ofRows(Set.of(id(1))), REQUEST)))
                .isEqualTo(Map.of(id(1), "skipped: unblocks 0 newer rows"));
        assertThat(texts(letters.discard(BILLING, DeadLetterFilter.ofRows(Set.of(id(2))), REQUEST)))
                .isEqualTo(Map.of(id(2), "cleared: discarded"));
        assertThat(tables.inboxColumn(1, "concat(status, halts)")).isEqualTo("DEADf");
        assertThat(tables.inboxColumn(2, "concat(status, halts)")).isEqualTo("CANCELLEDf");
        assertThat(stack.reader().read(config.topicNames().retry(BILLING)))
                .extracting(control -> TopicReader.header(control, "tailrace-control"))
                .containsExactlyInAnyOrder("skip", "discard");
    }

    private TailraceConfig elsewhere() {
        return subscribing(
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "elsewhere"));
    }

    private static TailraceConfig subscribing(TailraceConfig config) {
        return config.subscribing(List.of(new SubscriptionConfig(BILLING, List.of("a.thing"))));
    }

    private void deadDelivery(int n, boolean stopsKey) throws Exception {
        tables.insertInbox(BILLING, n, "k", n, "NULL", n);
        tables.updateInbox(
                n,
                "status = 'DEAD', failed_at = now() - interval '40 days', announced_at = now(), halts = " + stopsKey);
    }

    private void deadCommand(int n, boolean stopsKey) throws Exception {
        tables.insertCommand(n, "DEAD", null, "now() - interval '40 days'");
        tables.updateCommand(n, "failed_at = now() - interval '40 days', announced_at = now(), halts = " + stopsKey);
        tables.setPlace(n, "k" + n, 10);
    }

    private static Map<String, String> texts(Replay.ActionReport report) {
        return report.rows().stream()
                .collect(Collectors.toMap(row -> row.letter().rowId(), Replay.LetterResult::text));
    }
}
