package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.topic.RecordedSubscriptions;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;

/** Tests that neither upkeep nor {@code reconcile} reads the inbox once for each subscription. */
@RealParts
class UpkeepCostTest {

    private static final Duration NEVER = Duration.ofHours(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Rhythm ONE_SEARCH = new Rhythm(Duration.ZERO, NEVER, Duration.ofMinutes(15), NEVER, NEVER);

    private static final String FILL = """
            INSERT INTO tailrace.delivery (subscription, event_id, source, status, completed_at)
            SELECT name, gen_random_uuid(), '%s', 'COMPLETED', now()
              FROM generate_series(1, 3000), unnest(ARRAY['billing', 'crm', 'mail']) name""";
    private static final String SIZE =
            "SELECT pg_relation_size('tailrace.delivery') / current_setting('block_size')::int";
    private static final String PAGES_READ =
            "SELECT heap_blks_read + heap_blks_hit FROM pg_statio_user_tables WHERE relname = 'delivery'";
    private static final String OTHER_SESSIONS = """
            SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()""";

    private static final List<SubscriptionConfig> SUBSCRIPTIONS = Stream.of("billing", "crm", "mail")
            .map(name -> new SubscriptionConfig(name, List.of("a.*")))
            .toList();

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    /** Only Kafka knows {@code mail}. The overdue rows are reported as lag, because no router has run. */
    @Test
    void oneScanFindsTheOverdueRowsOfConfiguredAndDiscoveredSubscriptions(Stack stack) throws Exception {
        TableFixture tables = fill(stack);
        TailraceConfig config = tables.config.subscribing(SUBSCRIPTIONS.subList(0, 2));
        new RecordedSubscriptions(config).write(SUBSCRIPTIONS.get(2));
        tables.insertInbox("crm", 1, "k", 1, "NULL", 0);
        tables.insertInbox("mail", 2, "k", 1, "NULL", 0);
        tables.insertInbox("mail", 3, "k", 2, "NULL", 0);
        tables.insertInbox("forgotten", 4, "k", 1, "NULL", 0);
        long before = pagesRead(tables);

        try (KafkaConsumer<byte[], byte[]> executor = joinGroupOf("mail", config);
                Upkeep upkeep = new Upkeep(config, ONE_SEARCH, registry, InstantSource.system())) {
            upkeep.start();
            await().atMost(TIMEOUT).until(() -> passes("pass") == 1);
            assertThat(registry.get("tailrace.upkeep.overdue.rows").gauge().value())
                    .isEqualTo(3);
        }

        assertThat(scansSince(before, tables)).isOne();
    }

    @Test
    void retentionScansTheInboxOnceAndVerificationAtMostOnce(Stack stack) throws Exception {
        TableFixture tables = fill(stack);
        TailraceConfig config = tables.config.subscribing(SUBSCRIPTIONS);
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", config.channels(), () -> true);
        StopSignal stop = new StopSignal();
        tables.insertEvent(1, "8 days");
        long before = pagesRead(tables);

        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Connection connection = stack.connect()) {
            RetentionJob retention = new RetentionJob(config, metrics, InstantSource.system(), new TableScanner(stop));
            assertThat(retention.runTurn(connection, NEVER)).isTrue();
        }
        assertThat(scansSince(before, tables)).isOne();

        before = pagesRead(tables);
        try (TableFixture.SlotAdvancer engine = tables.startAdvancer()) {
            new VerifyJob(config, metrics, InstantSource.system()).runStep(() -> true, stop);
        }
        assertThat(passes("verify.pass")).isOne();
        assertThat(scansSince(before, tables)).isLessThanOrEqualTo(1);
    }

    @Test
    void oneScanFindsTheRowsThatReconcileSendsToEachSubscription(Stack stack) throws Exception {
        TableFixture tables = fill(stack);
        for (int n = 1; n <= 4; n++) {
            stack.execute("INSERT INTO tailrace.outbox (id, event_name, ordering_key) VALUES ('%s', 'a.thing', 'k')"
                    .formatted(TableFixture.id(n)));
        }
        tables.insertInbox("crm", 1, "k", 1, "NULL", 0);
        tables.insertInbox("mail", 2, "k", 1, "NULL", 0);
        tables.insertInbox("mail", 3, "k", 2, "NULL", 0);
        tables.insertInbox("forgotten", 4, "k", 1, "NULL", 0);
        Reconciliation reconciliation = new Reconciliation(tables.config.subscribing(SUBSCRIPTIONS), Clock.systemUTC());
        long before = pagesRead(tables);

        assertThat(reconciliation.run(Optional.empty(), false))
                .map(counts -> counts.channel() + " " + counts.pending())
                .containsExactly("commands 0", "billing 0", "crm 1", "mail 2");

        assertThat(scansSince(before, tables)).isOne();
    }

    private static TableFixture fill(Stack stack) throws SQLException {
        TableFixture tables = TableFixture.on(stack);
        new DeadLetterFixture(tables.config.subscribing(SUBSCRIPTIONS));
        stack.execute(FILL.formatted(tables.config.ceSource()), "ANALYZE tailrace.delivery");
        return tables;
    }

    private static KafkaConsumer<byte[], byte[]> joinGroupOf(String subscription, TailraceConfig config) {
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());
        settings.put(
                ConsumerConfig.GROUP_ID_CONFIG,
                config.namespace().executorGroup(subscription, config.source().name()));
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings);
        consumer.subscribe(List.of(config.topicNames().redelivery(subscription)));
        await().atMost(TIMEOUT).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100));
            return !consumer.assignment().isEmpty();
        });
        return consumer;
    }

    private long passes(String timer) {
        return registry.get(UpkeepMetrics.PREFIX + timer).timers().stream()
                .mapToLong(Timer::count)
                .sum();
    }

    private static long scansSince(long pagesBefore, TableFixture tables) throws SQLException {
        return Math.round((pagesRead(tables) - pagesBefore) / Double.parseDouble(tables.query(SIZE)));
    }

    /** A session reports its statistics when it ends. */
    private static long pagesRead(TableFixture tables) throws SQLException {
        await().atMost(TIMEOUT).until(() -> tables.query(OTHER_SESSIONS).equals("0"));
        return Long.parseLong(tables.query(PAGES_READ));
    }
}
