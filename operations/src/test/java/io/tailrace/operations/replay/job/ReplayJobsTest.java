package io.tailrace.operations.replay.job;

import static io.tailrace.contract.name.Topics.COMMANDS;
import static io.tailrace.contract.name.Topics.EVENTS;
import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.SyncProducer;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.job.ReplayJob.State;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests replay jobs without router and executor. The tests write the results of commands themselves. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class ReplayJobsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String COMPLETE = "status = 'COMPLETED', completed_at = now()";

    private TableFixture tables;
    private DeadLetterFixture dlq;
    private DeadLetterAdmin admin;
    private ReplayJobs jobs;

    @BeforeEach
    void open(Stack stack) throws SQLException {
        tables = TableFixture.on(stack);
        dlq = new DeadLetterFixture(tables.config);
        admin = new DeadLetterAdmin(tables.config);
        jobs = otherProcess(Duration.ZERO);
    }

    @AfterEach
    void close() {
        jobs.close();
    }

    @Test
    void growsAfterSuccessAndHaltsAtFirstFailedAttempt() throws Exception {
        deadCommands(13);
        dlq.add(COMMANDS, id(0), null, "inline", "{}"); // Its row is gone, which proves nothing.
        String job = start(COMMANDS);
        awaitPending(1);
        tables.updateCommand(1, COMPLETE);
        awaitPending(10);
        tables.updateCommand(2, "attempts = 1, failed_at = now()");

        assertThat(end(jobs, job))
                .isEqualTo("CAME_BACK 1 succeeded, 1 came back, 9 waiting, 0 unconfirmed, 1 left out, 2 remaining");
        assertThat(jobs.get(job).progress().cameBackIds()).containsExactly(id(2));

        jobs.resume(job, "first");
        awaitPending(11);
        jobs.close();
        assertThat(end(jobs, job))
                .isEqualTo("INTERRUPTED 1 succeeded, 1 came back, 1 waiting, 9 unconfirmed, 1 left out, 1 remaining");
    }

    @Test
    @Tag("long")
    void repeatedStepDoesNotRequeueCommandThatDiedAgain() throws Exception {
        deadCommands(2);
        String job = start(COMMANDS);
        awaitPending(1);
        jobs.close();
        end(jobs, job);
        storeAsKilledDuringStep(job);
        tables.updateCommand(1, "status = 'DEAD', failed_at = now()");

        try (ReplayJobs later = otherProcess(Duration.ofHours(1))) {
            assertThat(later.get(job).state()).isEqualTo(State.INTERRUPTED);
            later.resume(job, "second");
            assertThat(end(later, job)).startsWith("CAME_BACK 0 succeeded, 1 came back");
        }
        assertThat(tables.column(1, "status")).isEqualTo("DEAD");
    }

    @Test
    @Tag("long")
    void repeatedStepDoesNotReplayEventThatDiedAgain() throws Exception {
        dlq.addEvents(6, 2);
        String job = start(EVENTS);
        await().atMost(TIMEOUT).until(() -> admin.rowIds(EVENTS).equals(Set.of("row-1", "row-3", "row-5")));
        jobs.close();
        end(jobs, job);
        storeAsKilledDuringStep(job);
        dlq.addEvent(0, "key-0");

        try (ReplayJobs later = otherProcess(Duration.ofHours(1))) {
            later.resume(job, "second");
            assertThat(end(later, job)).startsWith("CAME_BACK 0 succeeded, 1 came back, 2 waiting");
        }
        assertThat(admin.rowIds(EVENTS)).hasSize(4);
    }

    @Test
    @Tag("long")
    void secondOperatorCannotStartButCanStopAndContinue() throws Exception {
        deadCommands(2);
        String job = start(COMMANDS);
        awaitPending(1);
        try (ReplayJobs second = otherProcess(Duration.ZERO)) {
            assertThatThrownBy(() -> second.start(second.get(job).selection(), false, "second", ""))
                    .hasMessageContaining("started by first, is already running");
            second.stop(job, "second");
            tables.updateCommand(1, COMPLETE);
            assertThat(end(jobs, job)).startsWith("STOPPED");
            assertThat(tables.column(2, "status")).isEqualTo("DEAD");

            second.resume(job, "second");
            awaitPending(1);
            tables.updateCommand(2, COMPLETE);
            assertThat(end(second, job)).startsWith("DONE 2 succeeded");
        }
    }

    @Test
    @Tag("long")
    void stoppedJobFindsItsLettersAtOtherOffsets(Stack stack) throws Exception {
        deadCommands(2);
        String job = start(COMMANDS);
        awaitPending(1);
        jobs.stop(job, "first");
        tables.updateCommand(1, COMPLETE);
        assertThat(end(jobs, job)).startsWith("STOPPED");
        try (SyncProducer producer = new SyncProducer(tables.config)) {
            producer.write(stack.reader().read(tables.config.topicNames().deadLetters(COMMANDS)).stream()
                    .map(each -> new ProducerRecord<>(
                            each.topic(), each.partition(), each.timestamp(), each.key(), each.value(), each.headers()))
                    .toList());
        }

        jobs.onDeadLettersMoved(tables.config.topics().partitions());
        jobs.resume(job, "first");

        awaitPending(1);
        tables.updateCommand(2, COMPLETE);
        assertThat(end(jobs, job)).startsWith("DONE 2 succeeded");
    }

    @Test
    @Tag("long")
    void simultaneousStartsLeaveOneJobThatFinishes() throws Exception {
        deadCommands(1);
        ReplaySelection selection = jobs.preview(COMMANDS, DeadLetterFilter.ALL).selection();
        try (ReplayJobs second = otherProcess(Duration.ZERO)) {
            Stream.of(jobs, second)
                    .map(each -> CompletableFuture.runAsync(
                                    () -> each.start(selection, false, "any", ""), task -> new Thread(task).start())
                            .handle((_, _) -> true))
                    .toList()
                    .forEach(CompletableFuture::join);
            awaitPending(1);
            tables.updateCommand(1, COMPLETE);
            await().atMost(TIMEOUT)
                    .untilAsserted(() ->
                            assertThat(jobs.list()).extracting(ReplayJob::state).containsExactly(State.DONE));
        }
    }

    @Test
    @Tag("long")
    void restartedServerContinuesOnlyJobsOfServers() throws Exception {
        dlq.addEvents(1, 1);
        String ofCommandLine = start(EVENTS);
        jobs.close();
        end(jobs, ofCommandLine);
        deadCommands(2);
        jobs = otherProcess(Duration.ZERO).asServer();
        String job = start(COMMANDS);
        awaitPending(1);

        try (ReplayJobs next = otherProcess(Duration.ZERO).asServer()) {
            jobs.close();
            tables.updateCommand(1, COMPLETE);
            awaitPending(1);
            tables.updateCommand(2, COMPLETE);

            assertThat(end(next, job)).startsWith("DONE 2 succeeded");
            assertThat(next.get(ofCommandLine).state()).isEqualTo(State.INTERRUPTED);
        }
    }

    @Test
    @Tag("long")
    void serverContinuesJobOfKilledServer() throws Exception {
        deadCommands(2);
        String job = startOnServer();
        jobs.close();
        end(jobs, job);
        storeAsKilledDuringStep(job);
        tables.updateCommand(1, COMPLETE);

        jobs = otherProcess(Duration.ofHours(1)).asServer();

        awaitPending(1);
        tables.updateCommand(2, COMPLETE);
        assertThat(end(jobs, job)).startsWith("DONE 2 succeeded");
    }

    @Test
    @Tag("long")
    void serverTakesItsJobBackFromRefusedCommandLine() throws Exception {
        deadCommands(1);
        ReplaySelection selection = jobs.preview(COMMANDS, DeadLetterFilter.ALL).selection();
        AtomicInteger calls = new AtomicInteger();
        // The second call comes after the first check for a running job.
        InstantSource startsBetweenChecks = () -> {
            if (calls.incrementAndGet() == 2) {
                startOnServer();
            }
            return Instant.now();
        };
        try (ReplayJobs second = new ReplayJobs(tables.config, admin, startsBetweenChecks.withZone(ZoneOffset.UTC))) {
            assertThatThrownBy(() -> second.start(selection, false, "second", ""))
                    .hasMessageContaining("already running");
        }
        tables.updateCommand(1, COMPLETE);

        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(jobs.list()).extracting(ReplayJob::state).containsExactly(State.DONE));
    }

    @Test
    void killedWriterCannotOutlastReaders(Stack stack) {
        KafkaConfig patient = new KafkaConfig(stack.bootstrapServers(), Map.of("transaction.timeout.ms", "900000"));
        new ReplayStore(tables.config.with(patient)).takeOver(COMMANDS).close();

        String id = tables.config.namespace().replayTransactionalId("job." + COMMANDS);
        try (Admin kafka = stack.admin()) {
            assertThat(AdminCalls.await(kafka.describeTransactions(List.of(id)).description(id))
                            .transactionTimeoutMs())
                    .isLessThan(TopicScanner.READ_TIMEOUT.toMillis());
        }
    }

    @Test
    void previewCountsOutcomesAndFixesTheSelection(Stack stack) throws Exception {
        for (int n = 1; n <= 4; n++) {
            tables.insertCommand(n, "DEAD", null, "now()");
            tables.setPlace(n, "k", n * 10);
        }
        tables.insertCommand(9, "COMPLETED", "1 second", "now()");
        tables.setPlace(9, "k", 25);
        stack.execute("UPDATE tailrace.internal_command SET headers = '[]' WHERE id = '" + id(1) + "'");
        dlq.addMalformed(COMMANDS, id(1), "capture");
        List.of(2, 3, 4).forEach(n -> dlq.addAt(COMMANDS, id(n), tables.config.ceSource(), n, "{}"));

        ReplayPreview preview = jobs.preview(COMMANDS, DeadLetterFilter.ALL.withLimit(3));
        assertThat(List.of(preview.inPlace(), preview.late(), preview.overtaking(), preview.firstStep()))
                .containsExactly(1, 1, 2, 2);
        assertThat(preview.leftOut()).isEqualTo(Map.of("malformed: insert a corrected row", 1));
        assertThat(ReplaySelection.parse(preview.selection().encode())).isEqualTo(preview.selection());
        assertThatThrownBy(() -> ReplaySelection.parse("AAAA")).hasMessageContaining("open the preview again");

        dlq.addAt(COMMANDS, id(2), tables.config.ceSource(), 2, "{}");
        assertThat(preview.selection().read(admin))
                .extracting(DeadLetter::rowId)
                .containsExactly(id(1), id(3));
    }

    @Test
    @Tag("long")
    void continuesWithinKeyThatExceedsOneStep(Stack stack) throws Exception {
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, status)
                SELECT ('0190b7a0-0000-7000-8000-' || lpad(to_hex(n), 12, '0'))::uuid, 'mail', 'DEAD' FROM generate_series(1, 600) n""");
        dlq.write(IntStream.rangeClosed(1, 600)
                .mapToObj(n -> dlq.record(COMMANDS, id(n), "k", n, "inline", "{}"))
                .toList());
        String completeAll = "UPDATE tailrace.internal_command SET " + COMPLETE + " WHERE status = 'PENDING'";
        String job = start(COMMANDS);
        awaitPending(500);
        assertThat(tables.column(501, "status")).isEqualTo("DEAD");
        jobs.close();
        end(jobs, job);
        stack.execute(completeAll);

        jobs.resume(job, "first");
        awaitPending(100);
        stack.execute(completeAll);
        assertThat(end(jobs, job))
                .isEqualTo("DONE 600 succeeded, 0 came back, 0 waiting, 0 unconfirmed, 0 left out, 0 remaining");
    }

    @Test
    @Tag("long")
    void continuingReportsFailureThatFollowedTheStop() throws Exception {
        deadCommands(2);
        String job = start(COMMANDS);
        awaitPending(1);
        jobs.close();
        jobs.stop(job, "first");
        tables.updateCommand(1, "attempts = 1, failed_at = now()");

        jobs.resume(job, "first");

        await().atMost(Duration.ofSeconds(30)).until(() -> jobs.get(job).state() == State.CAME_BACK);
        assertThat(tables.column(2, "status")).isEqualTo("DEAD");
    }

    @Test
    void lockedCommandKeepsLaterRowsOfItsKeyBack(Stack stack) throws Exception {
        for (int n = 1; n <= 2; n++) {
            tables.insertCommand(n, "DEAD", null, "now()");
            tables.setPlace(n, "k", n);
            dlq.addAt(COMMANDS, id(n), tables.config.ceSource(), n, "{}");
        }
        try (Connection lock = stack.connect();
                Statement statement = lock.createStatement()) {
            lock.setAutoCommit(false);
            statement.execute("SELECT FROM tailrace.internal_command WHERE id = '" + id(1) + "' FOR UPDATE");

            var report = admin.replay(COMMANDS, DeadLetterFilter.ALL, new Replay.OperatorRequest("1", "first", false));

            assertThat(report.count(Replay.Outcome.RUNNING)).isEqualTo(2);
        }
        assertThat(tables.column(2, "status")).isEqualTo("DEAD");
    }

    private void storeAsKilledDuringStep(String id) {
        ReplayStore store = new ReplayStore(tables.config);
        ReplayJob job = jobs.get(id);
        ReplayStep step = store.step(id);
        try (ReplayStore.Writer writer = store.takeOver(job.channel())) {
            writer.save(
                    job.in(State.RUNNING, "", job.updatedAt()),
                    new ReplayStep(step.lastKey(), step.lastLetter(), false, step.rows()));
        }
    }

    private ReplayJobs otherProcess(Duration later) {
        return new ReplayJobs(tables.config, admin, Clock.offset(Clock.systemUTC(), later));
    }

    private void deadCommands(int count) throws SQLException {
        for (int n = 1; n <= count; n++) {
            tables.insertCommand(n, "DEAD", null, "now()");
            dlq.add(COMMANDS, id(n), null, "inline", "{}");
        }
    }

    private String start(String channel) {
        return jobs.start(jobs.preview(channel, DeadLetterFilter.ALL).selection(), false, "first", "")
                .id();
    }

    private String startOnServer() {
        jobs.asServer();
        String id = start(COMMANDS);
        awaitPending(1);
        return id;
    }

    private void awaitPending(int count) {
        await().atMost(TIMEOUT)
                .until(
                        () -> tables.query("SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING'"),
                        Integer.toString(count)::equals);
    }

    private static String end(ReplayJobs process, String id) throws InterruptedException {
        assertThat(process.awaitIdle(TIMEOUT)).isTrue();
        ReplayJob job = process.get(id);
        return job.state() + " " + job.progress().summary();
    }
}
