package io.tailrace.proof.commands;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.Child;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofStuck;
import io.tailrace.proof.Replays;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.Verdict;
import io.tailrace.proof.child.ExecutorSite;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.child.Worker;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.Inserts;
import io.tailrace.proof.load.Writers;
import io.tailrace.router.OutboxRouter;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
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
    private static final long OUTAGE_MS = ExecutorSite.RETRY_BUDGET.toMillis() * 3 / 2;

    private static final int ROWS_PER_OUTAGE = 150;
    private static final int MEASURED_COMMANDS = 400;
    private static final long MEASURED_FROM_MS = 1_500;
    private static final long MEASURED_EVERY_MS = 5;

    private final KillSettings settings;
    private final Testbed bed;
    private final Writers writers;
    private final OutboxRouter router;
    private final Replays replays;
    private final EnumCounts<Strikes.Point> kills = new EnumCounts<>(Strikes.Point.class);
    private Child engine;
    private long waitedForBroker;
    private long waitedForDatabase;
    private int splits;

    private CommandsProof(KillSettings settings, Testbed bed, Writers writers, OutboxRouter router) {
        this.settings = settings;
        this.bed = bed;
        this.writers = writers;
        this.router = router;
        this.replays = new Replays(bed, "tailrace prove commands");
        this.engine = bed.startEngine();
    }

    /** @throws ProofStuck if a wait times out or the run is cancelled */
    public static Verdict run(
            KillSettings settings, Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed bed = new Testbed(directory, settings.patience(), progress, cancelled)) {
            TailraceConfig config = ExecutorSite.routerConfig(bed.site(), directory.resolve("router"));
            try (OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC());
                    Writers writers = new Writers(bed.sql, settings.seed())) {
                return new CommandsProof(settings, bed, writers, router).run();
            }
        }
    }

    private Verdict run() throws SQLException {
        router.start();
        Strikes strikes = new Strikes(bed, writers, settings);
        bed.log("Started an engine, a router and two executors");
        AtomicLong rolledBack = Load.start(writers);
        for (int i = 1; i <= settings.kills(); i++) {
            Strikes.Point point = strikes.strike();
            kills.add(point);
            bed.log("%d of %d kills, the last one at %s".formatted(i, settings.kills(), EnumCounts.key(point)));
            countSplits();
            if (i == (settings.kills() + 1) / 2) {
                outages();
                // The next kills hit the replayed commands on their way.
                replays.replayAll(Topics.COMMANDS);
            }
            supervise();
            bed.requireNotCancelled(i, settings.kills());
        }
        writers.finish();
        bed.log("Kills finished; waiting for pending commands");
        awaitDone();
        awaitDeadLetters();
        bed.sql.execute(Worker.MEND);
        replays.replayAll(Topics.COMMANDS);
        awaitDone();
        bed.log("Measuring lateness without kills");
        Set<String> measured = scheduleMeasured();
        awaitDone();
        awaitDeadLetters();
        bed.log("Checking the results");
        Judge judge = new Judge(Stored.read(bed.sql), Written.read(bed), replays.ids(Topics.COMMANDS));
        Verdict verdict = new Verdict(settings.seed(), kills);
        verdict.expectEveryPoint("No fault was injected");
        judge.addChecks(verdict, strikes.excusedAttempts(), measured);
        judge.addCoverage(
                verdict,
                new Judge.Observed(rolledBack.get(), waitedForBroker, waitedForDatabase, splits, replays.unfinished()));
        return verdict;
    }

    /** Crashes the broker, then the database. Neither outage may cost a command an attempt. */
    private void outages() throws SQLException {
        writers.allow(ROWS_PER_OUTAGE);
        bed.broker.kill();
        Wait.millis(OUTAGE_MS);
        waitedForBroker = bed.pendingCommands();
        bed.broker.start();
        bed.log("Broker restarted after an outage");
        supervise();

        writers.allow(ROWS_PER_OUTAGE);
        Wait.millis(500);
        waitedForDatabase = bed.pendingCommands();
        bed.postgres.stopImmediate();
        Wait.millis(OUTAGE_MS);
        bed.postgres.start();
        bed.log("Database restarted after an outage");
        supervise();
    }

    /** Restarts the engine if it halted itself. Any other end of the engine or the router ends the run. */
    private void supervise() {
        if (!engine.isAlive()) {
            if (!engine.hasHalted()) {
                throw engine.failure("ended with exit code " + engine.awaitExit(Duration.ZERO));
            }
            engine = bed.startEngine();
        }
        Health health = router.health();
        if (health.state() == Health.State.FAILED) {
            throw new ProofStuck("the router failed: " + health.detail());
        }
    }

    /** Counts the partition numbers whose command topic and redelivery topic belong to different executors. */
    private void countSplits() {
        TailraceConfig config = bed.config;
        Topics topics = config.topicNames();
        String group = config.namespace()
                .executorGroup(Topics.COMMANDS, config.source().name());
        Map<TopicPartition, String> owners = new HashMap<>();
        for (MemberDescription member : bed.members(group)) {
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

    /** A timeout does not end the run: pending commands are later counted as missing. */
    private void awaitDone() throws SQLException {
        boolean done = Wait.until(bed.timeout, 100, () -> {
            supervise();
            return bed.pendingCommands() == 0;
        });
        if (!done) {
            bed.print("Commands did not finish within %d s; %d are still pending"
                    .formatted(bed.timeout.toSeconds(), bed.pendingCommands()));
        }
    }

    /** A dead letter is written after its row is marked dead. */
    private void awaitDeadLetters() throws SQLException {
        String dead = "SELECT count(*) FROM tailrace.internal_command WHERE status = 'DEAD'";
        if (!Wait.until(bed.timeout, 100, () -> replays.deadLetters(Topics.COMMANDS) >= bed.sql.number(dead))) {
            bed.print("Not all dead commands have a dead letter");
        }
    }

    /** Schedules the commands whose lateness is measured, due one after the other. */
    private Set<String> scheduleMeasured() throws SQLException {
        Set<String> ids = new HashSet<>();
        Inserts inserts = new Inserts(Inserts.PROOF);
        try (Connection connection = bed.sql.connect()) {
            connection.setAutoCommit(false);
            for (int i = 0; i < MEASURED_COMMANDS; i++) {
                String key = i % 2 == 0 ? "calm/" + i : null;
                ids.add(inserts.command(connection, key, MEASURED_FROM_MS + i * MEASURED_EVERY_MS, Job.WELL));
            }
            connection.commit();
        }
        return ids;
    }
}
