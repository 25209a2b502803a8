package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static io.tailrace.system.fixture.PipelineStage.ROUTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.topics.Growth;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.read.NewestPosition;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.SyncProducer;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.topics.Inventory;
import io.tailrace.operations.topics.RecordMover;
import io.tailrace.operations.topics.StoppedParts;
import io.tailrace.postgres.format.Lsn;
import io.tailrace.postgres.format.PositionJson;
import io.tailrace.router.state.StateSplit;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code topics grow} on an installation with every kind of row. Each row's payload numbers it within its key. */
@RealParts
@Tag("long")
class GrowTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int FROM = 2;
    private static final int TO = 4;
    private static final String WAITS = ",\"unless\":\"mended\"";
    private static final String DIES = ",\"rejectUnless\":\"mended\"";

    /** It fits its column, but the router stores only its digest. */
    private static final String LONG = "\uD83D\uDE00".repeat(300);

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;

    /** The last number of each key, by the key's kind: commands, a subscription's events, or a destination. */
    private final Map<String, Map<String, Integer>> inserted = new TreeMap<>();

    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    @BeforeEach
    void migrate(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.with("topics.partitions", Integer.toString(FROM))
                        .with("executor.on-dead-letter", "halt-key")
                        .with("executor.retry.max-attempts", "1000")
                        .with("router.routes.on-dead-letter", "halt-key")
                        .route("shop.*")
                        .route("down.*")
                        .secret("commands", "*", "card")
                        .subscription(BILLING, "shop.order")
                        .retry("subscriptions.billing", "300ms", "2s")
                        .with("subscriptions.billing.retry.max-attempts", "1000")
                        .with("subscriptions.billing.on-dead-letter", "halt-key"));
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    void keepsEveryRowOnceAndInOrderAlthoughEachStepIsInterrupted() throws Exception {
        stack.forbidWrites(stack.createTopic("events.down", 1));
        startParts();
        fillRouterAndDeadLetters();
        leaveUnreadRecords();
        List<String> letters = deadLetters();

        List<String> kills = growWithKills();

        assertThat(kills)
                .contains(
                        "moving the waiting and scheduled rows, in transaction 2",
                        "moving the unread records, in transaction 2",
                        "moving the dead letters, in transaction 1",
                        "storing the new count")
                .anyMatch(kill -> kill.matches("creating .* again, in transaction 1"));
        assertThat(pipeline.run("status", 1)).contains("growing from 2 to 4 partitions");
        assertThat(pipeline.run("topics grow --to 8", 3)).contains("repeat: tailrace topics grow --to 4");
        assertThat(pipeline.run("topics grow --to 4")).contains("grown from 2 to 4", "set topics.partitions to 4");
        assertThat(pipeline.run("topics grow --to 4")).contains("nothing");
        assertThat(deadLetters()).containsExactlyInAnyOrderElementsOf(letters);
        assertThat(stack.topics()).doesNotContain(pipeline.topics().savedDeadLetters());
        assertThat(scheduledPartitions()).containsExactlyInAnyOrder(0, 3);
        assertRefused(ROUTER, "Set topics.partitions to 4");

        // The routers reuse their stores, and the groups must be able to start from their checkpoints.
        deleteGroups();
        pipeline.configure(settings -> settings.with("topics.partitions", "4").route("late.*"));
        startParts();
        appendToAllKeys();
        awaitIdleRouter();
        mend();

        awaitAllRows();
        stack.execute("SELECT tailrace.cancel_command(id) FROM tailrace.internal_command WHERE status = 'PENDING'");
        await("cancelled schedules").atMost(TIMEOUT).until(this::scheduledPartitions, List::isEmpty);
        await("no dead letters").atMost(TIMEOUT).until(this::deadLetters, List::isEmpty);
        assertThat(new TopicLosses(pipeline.config()).open(pipeline.config().channels()))
                .isEmpty();
        assertThat(pipeline.run("verify --since 1h")).contains("Clean: no row is missing or doubled.");
        String unscrubbed = "SELECT count(*) FROM tailrace.internal_command WHERE payload::text LIKE '%4711%'";
        await("erased secrets").atMost(TIMEOUT).until(() -> app.queryLong(unscrubbed) == 0);
        awaitAllRows();
    }

    @Test
    void keepsRowsThatWaitThroughTwoGrowths() throws Exception {
        stack.forbidWrites(stack.createTopic("events.down", 1));
        startParts();
        fillRouterAndDeadLetters();
        awaitIdleRouter();
        pipeline.stop(ENGINE).stop(EXECUTOR).stop(ROUTER);
        assertThatThrownBy(() -> grow(message -> {
                    if (message.startsWith("moving")) {
                        throw new Killed();
                    }
                }))
                .isInstanceOf(Killed.class);
        assertThat(pipeline.run(settings -> settings.with("source.name", "another"), "topics grow --to 4", 3))
                .contains("Use a configuration with all sources");
        pipeline.run("topics grow --to 4");

        pipeline.configure(settings -> settings.with("topics.partitions", "4"));
        startParts();
        appendToAllKeys();
        leaveUnreadRecords();
        pipeline.run("topics grow --to 8");

        pipeline.configure(settings -> settings.with("topics.partitions", "8").route("late.*"));
        startParts();
        appendToAllKeys();
        awaitIdleRouter();
        mend();
        awaitAllRows();
        await("no dead letters").atMost(TIMEOUT).until(this::deadLetters, List::isEmpty);
        assertThat(pipeline.run("verify --since 1h")).contains("Clean: no row is missing or doubled.");
    }

    @Test
    void commitsWhileItPassesRecordsThatNeedNoCopy() {
        stack.createTopic("operations", 1);
        TopicPartition sparse = new TopicPartition(stack.createTopic("sparse", 1), 0);
        try (SyncProducer producer = new SyncProducer(pipeline.config())) {
            producer.write(Collections.nCopies(3, new ProducerRecord<>(sparse.topic(), 0, new byte[1], new byte[1])));
        }
        List<Long> batches = new ArrayList<>();
        try (RecordMover mover =
                RecordMover.open(pipeline.config().kafka(), pipeline.config(), OperationsKey.MOVE, batches::add)) {
            mover.copy("sparse", new RecordMover.Range(sparse, 0, 3), record -> {
                if (record.offset() == 1) {
                    await().until(Deadline.after(RecordMover.COMMIT_INTERVAL)::isExpired);
                    return List.of();
                }
                return List.of(RecordMover.copyTo(0, record));
            });
        }
        assertThat(batches).containsExactly(1L, 1L);
    }

    @Test
    void refusesUntilThePartsAreAtRestAndLetsThemBackIn() throws Exception {
        assertThat(pipeline.run("topics grow --to 4", 3)).contains("No router has run");
        startParts();
        assertThat(pipeline.run("topics grow --to 0", 2)).contains("must be");
        assertThat(pipeline.run("topics grow --to 1", 3)).contains("cannot shrink");
        assertThat(pipeline.run("topics grow --to 5", 3)).contains("a multiple of 2, such as 6");
        assertThat(pipeline.run("topics grow --to 4 --dry-run", 3))
                .contains("An engine runs", "A router still runs", "An executor still runs");

        pipeline.stop(EXECUTOR).stop(ROUTER);
        event("shop.order", key("first", 3), "");
        stack.reader().awaitCount(1, TIMEOUT, pipeline.topics().rawEvents());
        pipeline.stop(ENGINE);
        assertThat(pipeline.run("topics grow --to 4", 3)).contains("The routers have not read");
        pipeline.start(ROUTER);
        awaitIdleRouter();
        pipeline.stop(ROUTER);
        assertThat(pipeline.run("topics grow --to 4 --dry-run"))
                .contains("run it without --dry-run")
                .doesNotContain("Terraform");
        assertThat(pipeline.run(
                        settings -> settings.with("topics.auto-create", "false"), "topics grow --to 4 --dry-run", 0))
                .contains("Terraform", "to 4 there first");

        // An engine starts and stops between the first check and the lock-out.
        assertThatThrownBy(() -> grow(message -> {
                    if (message.startsWith("locking")) {
                        repeatRawRecord();
                    }
                }))
                .hasMessageContaining("The routers have not read");
        startParts();
        event("shop.order", key("first", 3), "");
        await().atMost(TIMEOUT).until(() -> app.effectsOf(key("first", 3)), List.of(1, 2)::equals);

        assertForgottenStandbyDoesNotJoin();
    }

    /** An executor without handlers stays out of the group while another one has some. */
    private void assertForgottenStandbyDoesNotJoin() {
        pipeline.configure(settings -> settings.without("subscriptions"));
        try (CommandExecutor standby = pipeline.newExecutor(Handlers.none())) {
            standby.start();
            await("standby").atMost(TIMEOUT).until(() -> standby.health().isReady());
            PartitionHistory.store(pipeline.config(), PartitionHistory.StoredCount.ready(TO));
            pipeline.stop(EXECUTOR);
            await("refusal")
                    .atMost(TIMEOUT)
                    .until(() -> standby.health().detail(), detail -> detail.contains("Set topics.partitions to 4"));
        }
    }

    private void repeatRawRecord() {
        ConsumerRecord<byte[], byte[]> first =
                stack.reader().read(pipeline.topics().rawEvents()).get(0);
        try (SyncProducer producer = new SyncProducer(pipeline.config())) {
            producer.write(List.of(RecordMover.copyTo(first.partition(), first)));
        }
    }

    /** Each kind of row gets a key that stays in its partition, and two that move. */
    private static Stream<String> keys(String kind) {
        return Stream.of(key(kind, 0), key(kind, 3), key(kind + LONG, 2));
    }

    private static String key(String start, int partition) {
        return IntStream.range(0, 100)
                .mapToObj(n -> start + "-" + n)
                .filter(key -> KeyPartitions.partitionFor(Bytes.utf8(key).array(), TO) == partition)
                .findFirst()
                .orElseThrow();
    }

    private void fillRouterAndDeadLetters() throws SQLException {
        keys("command waits").forEach(key -> command(key, WAITS));
        keys("command dies").forEach(key -> command(key, DIES));
        keys("handler waits").forEach(key -> event("shop.order", key, WAITS));
        keys("handler dies").forEach(key -> event("shop.order", key, DIES));
        keys("no route").forEach(key -> event("late.thing", key, ""));
        keys("destination down").forEach(key -> event("down.thing", key, ""));
        emit("late.thing", key("emitted dies", 2));
        emit("down.thing", key("emitted waits", 3));
        for (int i = 0; i < 6; i++) {
            event("down.thing", null, "");
            command(null, i % 2 == 0 ? WAITS : DIES);
        }
        appendToAllKeys();
        try (Connection connection = stack.connect()) {
            TestApplication.scheduleCommand(connection, key("scheduled", 0), "{}", 3_600_000);
            TestApplication.scheduleCommand(connection, key("scheduled", 3), "{}", 3_600_000);
        }
        await("dead letters").atMost(TIMEOUT).until(this::deadLetters, all -> all.size() == 13);
        await("waiting rows")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE status = 'PENDING'") == 9);
    }

    /** Leaves due commands, redeliveries, a subscription's backlog and a replay unread, and stops the parts in order. */
    private void leaveUnreadRecords() throws SQLException {
        pipeline.stop(EXECUTOR);
        keys("unread").forEach(key -> command(key, ""));
        appendToAllKeys();
        String due = key("due meanwhile", 2);
        try (Connection connection = stack.connect()) {
            TestApplication.scheduleCommand(connection, due, "{\"n\":1}", 20_000);
        }
        awaitIdleRouter();
        pipeline.stop(ENGINE).stop(ROUTER);
        Set<String> movingKeys = pipeline.deadLetters().list(Topics.EVENTS, DeadLetterFilter.ALL).stream()
                .filter(letter -> letter.orderingKey().equals(Optional.of(key("no route", 3))))
                .map(DeadLetter::rowId)
                .collect(Collectors.toSet());
        replay(Topics.EVENTS, DeadLetterFilter.ofRows(movingKeys));
    }

    /** Kills the growth before each step, and in each step's first two transactions. Returns where. */
    private List<String> growWithKills() {
        List<String> kills = new ArrayList<>();
        while (!kills.contains("storing the new count")) {
            assertThatThrownBy(() -> grow(point -> {
                        if (!kills.contains(point) && !point.matches("(waiting|continuing|checking that the).*")) {
                            kills.add(point);
                            throw new Killed();
                        }
                    }))
                    .isInstanceOf(Killed.class);
            command(key("command waits", 3), "");
            event("down.thing", key("destination down", 3), "");
            if (kills.get(kills.size() - 1).equals("moving the unread records")) {
                Stream.of(ENGINE, ROUTER, EXECUTOR).forEach(stage -> assertRefused(stage, "growing from 2 to 4"));
            }
        }
        return kills;
    }

    private void grow(Consumer<String> onProgress) throws SQLException {
        Growth.Listener listener = new Growth.Listener() {
            private String step = "";
            private int transactions;

            @Override
            public void onStep(String message) {
                step = message;
                transactions = 0;
                onProgress.accept(message);
            }

            @Override
            public void onBatch(long records) {
                if (++transactions <= 2) {
                    onProgress.accept(step + ", in transaction " + transactions);
                }
            }
        };
        Shared<SharedKafka> clients = SharedKafka.hold(pipeline.config().kafka());
        try (clients;
                Admin admin = stack.admin();
                Growth growth = new Growth(admin, pipeline.config(), TO, Clock.systemUTC(), listener)) {
            growth.run();
        }
    }

    private void assertRefused(PipelineStage stage, String reason) {
        try (Part part = stage.create(pipeline.config())) {
            part.start();
            await(stage + " refused")
                    .atMost(TIMEOUT)
                    .until(() -> part.health().detail().contains(reason));
        } catch (StartRefused refused) {
            assertThat(refused).hasMessageContaining(reason);
        }
    }

    private void startParts() {
        Handlers handlers = Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .build();
        pipeline.launch(EXECUTOR, pipeline.newExecutor(handlers));
        pipeline.launch(ROUTER, ROUTER.create(pipeline.config()));
        pipeline.start(ENGINE);
        // It reports rows that wait for their destination.
        await("router")
                .atMost(TIMEOUT)
                .until(
                        () -> pipeline.health(ROUTER),
                        health -> health.isReady() || health.detail().contains("events.down"));
        await("executor").atMost(TIMEOUT).until(() -> pipeline.health(EXECUTOR).isReady());
    }

    private void deleteGroups() throws Exception {
        try (Admin admin = stack.admin()) {
            admin.deleteConsumerGroups(Inventory.read(admin, pipeline.config()).groups())
                    .all()
                    .get();
        }
    }

    private void mend() throws SQLException {
        app.switchOn("mended");
        stack.allowWrites(pipeline.destination("down"));
        pipeline.config().channels().forEach(channel -> replay(channel, DeadLetterFilter.ALL));
    }

    private void replay(String channel, DeadLetterFilter filter) {
        var request = new Replay.OperatorRequest(UUID.randomUUID().toString(), "test", false);
        assertThat(pipeline.deadLetters().replay(channel, filter, request).completion())
                .isEqualTo(Replay.Completion.COMPLETE);
    }

    /** Waits until the engine, if it runs, has captured everything, and the router has read it. */
    private void awaitIdleRouter() throws SQLException {
        TailraceConfig config = pipeline.config();
        long written = Lsn.parse(app.queryString("SELECT pg_current_wal_lsn()"));
        await("captured")
                .atMost(TIMEOUT)
                .until(() -> !pipeline.started().contains(ENGINE)
                        || PositionJson.findCommitLsn(NewestPosition.read(config, config.slot())
                                                .orElseThrow()
                                                .json())
                                        .orElse(0)
                                >= written);
        try (Admin admin = stack.admin()) {
            StoppedParts parts = new StoppedParts(admin, Inventory.read(admin, config), _ -> {});
            await("routed").atMost(TIMEOUT).until(parts::unfinishedWork, List::isEmpty);
        }
    }

    private void awaitAllRows() {
        Map<String, List<Integer>> expected = new TreeMap<>();
        inserted.forEach((name, keys) -> keys.forEach((key, last) -> {
            List<Integer> numbers = IntStream.rangeClosed(1, last).boxed().toList();
            expected.put(name + " " + key, numbers);
            if (name.equals("shop.order")) {
                expected.put(BILLING + " " + key, numbers);
            }
        }));
        expected.put(Topics.COMMANDS + " " + key("due meanwhile", 2), List.of(1));
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(delivered()).containsExactlyInAnyOrderEntriesOf(expected));
    }

    /** Returns the numbers that handlers and destinations have got, in their order. Keyless rows have none. */
    private Map<String, List<Integer>> delivered() throws SQLException {
        Map<String, List<Integer>> numbers = new TreeMap<>();
        BiConsumer<String, String> add = (key, number) ->
                numbers.computeIfAbsent(key, _ -> new ArrayList<>()).add(Integer.valueOf(number));
        new SqlRunner(stack.jdbcUrl())
                .list(
                        "SELECT channel || ' ' || coalesce(key, ''), n FROM app.effect ORDER BY seq",
                        row -> Map.entry(row.getString(1), row.getString(2)))
                .forEach(effect -> add.accept(effect.getKey(), effect.getValue()));
        String[] destinations = stack.topics().stream()
                .filter(topic -> topic.matches(".*\\.events\\.(shop|down|late)"))
                .toArray(String[]::new);
        for (ConsumerRecord<byte[], byte[]> record : stack.reader().read(destinations)) {
            add.accept(
                    TopicReader.header(record, "ce_type") + " "
                            + Objects.requireNonNullElse(TopicReader.header(record, "ce_partitionkey"), ""),
                    Bytes.of(record.value()).utf8().replaceAll("\\D", ""));
        }
        numbers.entrySet().stream()
                .filter(entry -> entry.getKey().endsWith(" "))
                .forEach(keyless -> Collections.sort(keyless.getValue()));
        return numbers;
    }

    private List<String> deadLetters() {
        return pipeline.config().channels().stream()
                .flatMap(channel -> pipeline.deadLetters().list(channel, DeadLetterFilter.ALL).stream())
                .map(letter -> letter.letterId() + " " + letter.writtenAtMs() + " "
                        + letter.headers().entries())
                .toList();
    }

    /** Returns the partition of each entry in the router's schedule whose key begins with {@code scheduled}. */
    private List<Integer> scheduledPartitions() {
        Map<List<Object>, Integer> live = new HashMap<>();
        for (var record : stack.reader()
                .read(StateSplit.Store.DUE.changelog(pipeline.config().namespace()))) {
            List<Object> entry = List.of(record.partition(), Bytes.of(record.key()));
            if (record.value() == null) {
                live.remove(entry);
            } else if (Bytes.of(record.value()).utf8().contains("scheduled-")) {
                live.put(entry, record.partition());
            }
        }
        return List.copyOf(live.values());
    }

    private void appendToAllKeys() {
        inserted.forEach((name, keys) -> List.copyOf(keys.keySet()).stream()
                .filter(key -> !key.isEmpty())
                .forEach(key -> {
                    if (name.equals(Topics.COMMANDS)) {
                        command(key, "");
                    } else if (key.startsWith("emitted")) {
                        emit(name, key);
                    } else {
                        event(name, key, "");
                    }
                }));
    }

    private void command(@Nullable String key, String behavior) {
        execute(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload) VALUES (?, ?, ?::json)",
                EffectHandler.NAME,
                key,
                payload(Topics.COMMANDS, key, behavior + ",\"card\":\"4711\""));
    }

    private void event(String name, @Nullable String key, String behavior) {
        execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES (?, ?, ?::json)",
                name,
                key,
                payload(name, key, behavior));
    }

    private void emit(String name, String key) {
        execute("SELECT tailrace.emit(?, ?, ?::json)", name, key, payload(name, key, ""));
    }

    private String payload(String name, @Nullable String key, String behavior) {
        int number = inserted.computeIfAbsent(name, _ -> new TreeMap<>())
                .merge(Objects.requireNonNullElse(key, ""), 1, Integer::sum);
        return "{\"n\":" + number + behavior + "}";
    }

    private void execute(String sql, String name, @Nullable String key, String payload) {
        try (Connection connection = stack.connect();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, name);
            statement.setString(2, key);
            statement.setString(3, payload);
            statement.execute();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
