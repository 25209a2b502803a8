package io.tailrace.proof.commands;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.ProofReplayer;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.ScriptedHandler;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.proof.load.WriterPool;
import io.tailrace.proof.swarm.SwarmContracts;
import io.tailrace.proof.swarm.SwarmRounds;
import io.tailrace.router.OutboxRouter;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.TopicPartition;

/** Crash test of the executor: injects kills and outages under load, replays all dead letters, then checks every effect. */
public final class CommandsProof {

    /** Longer than the whole retry budget of a command. */
    private static final long OUTAGE_MS = ExecutorChildSettings.RETRY_BUDGET.toMillis() * 3 / 2;

    private static final int ROWS_PER_OUTAGE = 150;
    private static final int KILLS_PER_EVENT_FAULT = 8;
    private static final int KILLS_PER_ROUND = 4;
    private static final Duration REBALANCE_TIMEOUT = Duration.ofSeconds(30);
    private static final int MEASURED_COMMANDS = 400;
    private static final long MEASURED_DELAY_MS = 1_500;
    private static final long MEASURED_INTERVAL_MS = 5;

    private final KillSettings settings;
    private final Testbed testbed;
    private final WriterPool writers;
    private final OutboxRouter router;
    private final RouterConfig routerConfig;
    private final ProofReplayer replays;
    private final EnumCounts<ExecutorFaults.Point> kills = new EnumCounts<>(ExecutorFaults.Point.class);
    private ProofProcess engine;
    private long waitedForBroker;
    private long waitedForDatabase;
    private int splits;

    private CommandsProof(
            KillSettings settings,
            Testbed testbed,
            WriterPool writers,
            OutboxRouter router,
            RouterConfig routerConfig) {
        this.settings = settings;
        this.testbed = testbed;
        this.writers = writers;
        this.router = router;
        this.routerConfig = routerConfig;
        this.replays = new ProofReplayer(testbed, "tailrace prove commands");
        this.engine = testbed.startEngine();
    }

    /**
     * Runs the test.
     *
     * @param longOutage how long each server is down in an additional outage; zero for none
     * @throws ProofAbortedException if a wait times out or the run is cancelled
     */
    public static ProofResult run(
            KillSettings settings,
            Duration longOutage,
            Path directory,
            Consumer<String> progress,
            BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed testbed = new Testbed(directory, progress, cancelled)) {
            Path contracts = SwarmContracts.writeTo(directory.resolve("contracts"));
            TailraceConfig config =
                    ExecutorChildSettings.routerConfig(testbed.childSettings(), directory.resolve("router"), contracts);
            try (OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC());
                    WriterPool writers = new WriterPool(testbed.sql, settings.seed())) {
                return new CommandsProof(settings, testbed, writers, router, config.router()).run(longOutage);
            }
        }
    }

    private ProofResult run(Duration longOutage) throws IOException, SQLException {
        router.start();
        ExecutorFaults faults = new ExecutorFaults(testbed, writers, settings);
        testbed.log("Started an engine, a router and two executors");
        LongOutage outage = new LongOutage(testbed, writers, longOutage, () -> {
            testbed.requireNotCancelled(kills.total(), settings.kills());
            faults.requireAlive();
            requireNoFailure();
        });
        LimitsWorkload limits = LimitsWorkload.start(testbed, writers);
        AtomicLong rolledBack = CommandsWorkload.start(writers);
        SchedulesWorkload schedules = SchedulesWorkload.start(testbed);
        EventsWorkload events = EventsWorkload.start(testbed, writers);
        for (int i = 1; i <= settings.kills(); i++) {
            ExecutorFaults.Point point = faults.injectNext();
            kills.add(point);
            testbed.log("%d of %d kills, the last one at %s".formatted(i, settings.kills(), EnumCounts.key(point)));
            awaitSplit();
            if (!settings.isControl() && i % KILLS_PER_EVENT_FAULT == 3) {
                faults.killInSharedEventTransaction(events);
                testbed.log("Killed an executor while events shared a transaction");
                supervise();
            }
            if (i == (settings.kills() + 1) / 2) {
                router.reload(routerConfig.with(events.changedRoutes(), routerConfig.retry()));
                testbed.log("Changed a route of the subscription's events");
                injectOutages();
                if (!longOutage.isZero()) {
                    awaitDone();
                    outage.inject();
                    awaitDone();
                    testbed.log("Continuing after the long outage");
                }
                // The next kills hit the replayed commands on their way.
                replays.replayAll(Topics.COMMANDS);
            }
            supervise();
            testbed.requireNotCancelled(i, settings.kills());
        }
        writers.finish();
        testbed.log("Kills finished; waiting for pending commands");
        schedules.finish(this::supervise);
        limits.finish(this::supervise);
        events.finish(this::supervise);
        awaitDone();
        awaitDeadLetters();
        testbed.sql.execute(ScriptedHandler.REPAIR_SQL);
        replays.replayAll(Topics.COMMANDS);
        awaitDone();
        testbed.log("Measuring how late commands run when no process is killed");
        Set<String> measured = scheduleMeasured();
        awaitDone();
        awaitDeadLetters();
        testbed.log("Checking the results");
        CommandsChecker checker = new CommandsChecker(
                CommandTablesSnapshot.read(testbed.sql),
                CommandTopicsSnapshot.read(testbed),
                replays.replayedIds(Topics.COMMANDS));
        ProofResult verdict = new ProofResult(settings.seed(), kills);
        verdict.expectEveryPoint("No fault was injected");
        checker.addChecks(verdict, faults.excusedAttempts(), measured);
        checker.addCoverage(
                verdict,
                new CommandsChecker.Coverage(
                        rolledBack.get(), waitedForBroker, waitedForDatabase, splits, replays.unfinished()));
        addSharedCoverage(verdict, faults);
        schedules.addChecks(verdict);
        limits.addChecks(verdict, faults);
        events.addChecks(verdict);
        verdict.addVerification(testbed.verify(events.changedRoutes()), Set.of());
        if (!longOutage.isZero()) {
            outage.addCoverage(verdict);
        }
        if (!settings.isControl()) {
            faults.killExecutors();
            new SwarmRounds(testbed, settings.seed(), () -> {
                        testbed.requireNotCancelled(kills.total(), settings.kills());
                        supervise();
                    })
                    .run(1 + settings.kills() / KILLS_PER_ROUND, verdict);
        }
        return verdict;
    }

    private void addSharedCoverage(ProofResult verdict, ExecutorFaults faults) throws SQLException {
        verdict.put("killsInSharedTransactions", faults.faultsInSharedTransactions());
        if (settings.isControl()) {
            return; // Each of its effects has its own transaction.
        }
        List<Long> sizes = testbed.sql.list(
                "SELECT count(*) FROM proof_effect GROUP BY xid HAVING count(*) > 1", row -> row.getLong(1));
        verdict.expectNonZero(
                "sharedTransactions", sizes.size(), "No shared transaction committed, so sharing is untested.");
        verdict.put("effectsInSharedTransactions", sizes.stream().reduce(0L, Long::sum));
    }

    /** Crashes the broker, then the database. Neither outage may cost a command an attempt. */
    private void injectOutages() throws SQLException {
        writers.allow(ROWS_PER_OUTAGE);
        testbed.broker.kill();
        Wait.millis(OUTAGE_MS);
        waitedForBroker = testbed.pendingCommands();
        testbed.broker.start();
        testbed.log("Broker restarted after an outage");
        supervise();

        writers.allow(ROWS_PER_OUTAGE);
        Wait.millis(500);
        waitedForDatabase = testbed.pendingCommands();
        testbed.postgres.stopImmediate();
        Wait.millis(OUTAGE_MS);
        testbed.postgres.start();
        testbed.log("Database restarted after an outage");
        supervise();
    }

    /** Restarts the engine if it halted itself. Any other end of the engine or the router ends the run. */
    private void supervise() {
        requireNoFailure();
        if (engine.hasHalted()) {
            testbed.log("Restarting the engine, which halted itself");
            engine = testbed.startEngine();
        }
    }

    private void requireNoFailure() {
        if (!engine.isAlive() && !engine.hasHalted()) {
            throw engine.failure("ended with exit code " + engine.awaitExit(Duration.ZERO));
        }
        Health health = router.health();
        if (health.state() == Health.State.FAILED) {
            throw new ProofAbortedException("the router failed: " + health.detail());
        }
    }

    /**
     * An executor is ready before the last round of its rebalance, so a count right after a kill can come too early. A
     * balanced assignment always has a split, because the number of partitions is odd.
     */
    private void awaitSplit() throws SQLException {
        Wait.until(REBALANCE_TIMEOUT, 200, () -> {
            countSplits();
            return splits > 0;
        });
    }

    /** Counts the partition numbers whose command topic and redelivery topic belong to different executors. */
    private void countSplits() {
        TailraceConfig config = testbed.config;
        Topics topics = config.topicNames();
        String group = config.namespace()
                .executorGroup(Topics.COMMANDS, config.source().name());
        Map<TopicPartition, String> owners = new HashMap<>();
        for (MemberDescription member : testbed.members(group)) {
            member.assignment().topicPartitions().forEach(partition -> owners.put(partition, member.consumerId()));
        }
        for (int i = 0; i < config.topics().partitions(); i++) {
            String first = owners.get(new TopicPartition(topics.commands(), i));
            String second = owners.get(new TopicPartition(topics.redelivery(Topics.COMMANDS), i));
            if (first != null && second != null && !first.equals(second)) {
                splits++;
            }
        }
    }

    /** Waits for as long as the backlog shrinks. A timeout does not end the run: pending commands are later counted as missing. */
    private void awaitDone() throws SQLException {
        boolean done;
        long before;
        do {
            before = testbed.pendingCommands();
            done = Wait.until(testbed.timeout, 100, () -> {
                supervise();
                return testbed.pendingCommands() == 0;
            });
        } while (!done && testbed.pendingCommands() < before);
        if (!done) {
            testbed.print("The backlog did not shrink for %d s; %d commands are still pending"
                    .formatted(testbed.timeout.toSeconds(), testbed.pendingCommands()));
        }
    }

    /** A dead letter is written after its row is marked dead. */
    private void awaitDeadLetters() throws SQLException {
        String dead = "SELECT count(*) FROM tailrace.internal_command WHERE status = 'DEAD'";
        if (!Wait.until(
                testbed.timeout, 100, () -> replays.countDeadLetters(Topics.COMMANDS) >= testbed.sql.number(dead))) {
            testbed.print("Not all dead commands have a dead letter");
        }
    }

    /** Schedules the commands whose lateness is measured, due one after the other. */
    private Set<String> scheduleMeasured() throws SQLException {
        Set<String> ids = new HashSet<>();
        RowInserter inserts = new RowInserter(RowInserter.PROOF_WRITER);
        try (Connection connection = testbed.sql.connect()) {
            connection.setAutoCommit(false);
            for (int i = 0; i < MEASURED_COMMANDS; i++) {
                String key = i % 2 == 0 ? "calm/" + i : null;
                ids.add(inserts.insertCommand(
                        connection, key, MEASURED_DELAY_MS + i * MEASURED_INTERVAL_MS, HandlerScript.WELL));
            }
            connection.commit();
        }
        return ids;
    }
}
