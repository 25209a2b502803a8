package io.tailrace.proof.commands;

import io.tailrace.contract.Health;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.KillPointDeck;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.child.ExecutorMain;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.KillPointInterceptor;
import io.tailrace.proof.child.LimitedHandlers;
import io.tailrace.proof.child.ParentChannel;
import io.tailrace.proof.child.ScriptedHandler;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.proof.load.WriterPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;

/** Runs two executors and injects one fault at a time while commands flow. Not thread-safe. */
final class ExecutorFaults {

    /** The faults. The first five kill an executor at the {@link KillPointInterceptor.ExecutorStep} of the same name. */
    enum Point {
        BEFORE_CLAIM,
        IN_HANDLER,
        BEFORE_RETRY_RECORD,
        BEFORE_DONE,
        BEFORE_OFFSET,
        /** SIGSTOP inside a handler, for longer than the session, the lease, the handler timeout and the permits. */
        STOPPED,
        /** The server ends the sessions of all executors while a handler runs. */
        SESSIONS_ENDED,
        /** SIGKILL at any moment, sometimes for both executors. */
        RANDOM
    }

    private static final List<String> NAMES = List.of("executor-a", "executor-b");
    private static final int ROWS_PER_FAULT = 250;
    private static final int TRICKLE_ROWS = 40;
    private static final Duration FEED_INTERVAL = Duration.ofMillis(200);
    private static final String NOW_MICROS = "SELECT (extract(epoch FROM now()) * 1000000)::bigint";

    private static final int SHARING_KEYS = 150;
    private static final String SHARING_PREFIX = "sharing/";
    private static final int SHARING_BURST = 20;

    /** Behind a backlog of this size rows trickle slowly. They must not stop, or a kill point may never be reached. */
    private static final int BUSY_BACKLOG = 400;

    private static final int BUSY_TRICKLE_ROWS = 2;

    /** A fault adds no rows to a backlog of this size, so that a busy machine finishes. */
    private static final int MAX_BACKLOG = 1_500;

    /**
     * Records each attempt that a suspect is charged before its run, and each that is taken back afterwards. The row's
     * {@code last_error} would not do, because a later run can overwrite it.
     */
    private static final String RECORD_CRASHES = """
            CREATE TABLE proof_crash (id uuid NOT NULL, change int NOT NULL);
            CREATE FUNCTION proof_record_crash() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN INSERT INTO public.proof_crash VALUES (NEW.id, NEW.attempts - OLD.attempts); RETURN NULL; END $$;
            CREATE TRIGGER proof_record_crash AFTER UPDATE ON tailrace.internal_command FOR EACH ROW
                WHEN (NEW.attempts > OLD.attempts AND NEW.last_error LIKE 'WorkerDied%'
                   OR NEW.attempts < OLD.attempts AND OLD.last_error LIKE 'WorkerDied%' AND OLD.status = 'PENDING')
                EXECUTE FUNCTION proof_record_crash()""";

    private final Testbed testbed;
    private final WriterPool writers;
    private final boolean control;
    private final Random random;
    private final KillPointDeck<Point> deck;
    private final List<ProofProcess> executors = new ArrayList<>();
    /** Command ids, once for each run that may have exceeded the handler timeout. */
    private final List<String> timedOut = new ArrayList<>();

    private final List<String> limitedRunsOfKilled = new ArrayList<>();
    private final List<LimitsChecker.Cut> cuts = new ArrayList<>();
    private final RowInserter burstInserts = new RowInserter(RowInserter.PROOF_WRITER + 2);

    private int faultsInSharedTransactions;
    private int freezesThatLostPermits;

    /** Starts both executors and waits until they run. */
    ExecutorFaults(Testbed testbed, WriterPool writers, KillSettings settings) throws SQLException {
        this.testbed = testbed;
        this.writers = writers;
        this.control = settings.isControl();
        this.random = new Random(settings.seed());
        this.deck = KillPointDeck.of(EnumSet.allOf(Point.class), random);
        testbed.sql.execute(RECORD_CRASHES);
        NAMES.forEach(name -> executors.add(start(name)));
        requireRunning();
    }

    /** Injects the next fault and waits until both executors run again. */
    Point injectNext() throws SQLException {
        requireAlive();
        if (!control && faultsInSharedTransactions == 0) {
            return killInSharedTransaction();
        }
        Point point = deck.draw();
        writers.allow(writers.allowance() + testbed.pendingCommands() < MAX_BACKLOG ? ROWS_PER_FAULT : 0);
        int victim = random.nextInt(2);
        switch (point) {
            case STOPPED -> pauseInHandler(executors.get(victim));
            case SESSIONS_ENDED -> endSessions(executors.get(victim));
            case RANDOM -> {
                Wait.millis(random.nextInt(600));
                if (random.nextInt(3) == 0) {
                    restart(1 - victim);
                }
                restart(victim);
            }
            default -> {
                block(executors.get(victim), KillPointInterceptor.ExecutorStep.valueOf(point.name()));
                Wait.millis(random.nextInt(80));
                restart(victim);
            }
        }
        requireRunning();
        return point;
    }

    void killInSharedEventTransaction(EventsWorkload events) throws SQLException {
        int victim = random.nextInt(2);
        executors
                .get(victim)
                .blockAt(
                        KillPointInterceptor.ExecutorStep.IN_SHARED_EVENT_TRANSACTION,
                        1,
                        FEED_INTERVAL,
                        events::addBacklog);
        restart(victim);
        faultsInSharedTransactions++;
        requireRunning();
    }

    /** The attempts, by command id, that faults may rightly have cost: handler timeouts, and crashes of a suspected command. */
    Map<String, Integer> excusedAttempts() throws SQLException {
        List<String> ids = new ArrayList<>(timedOut);
        executors.forEach(executor -> ids.addAll(executor.reports(ScriptedHandler.SLOW_RUN)));
        ids.addAll(testbed.sql.texts("SELECT id FROM (SELECT id, sum(change) AS kept FROM proof_crash GROUP BY id) c,"
                + " generate_series(1, kept)"));
        return ids.stream().collect(Collectors.toMap(id -> id, _ -> 1, Integer::sum));
    }

    /** Each {@link LimitedHandlers#REPORT} so far. A killed executor's last ones may be missing. */
    List<String> limitedRuns() {
        List<String> all = new ArrayList<>(limitedRunsOfKilled);
        executors.forEach(executor -> all.addAll(executor.reports(LimitedHandlers.REPORT)));
        return all;
    }

    List<LimitsChecker.Cut> cuts() {
        return List.copyOf(cuts);
    }

    int freezesThatLostPermits() {
        return freezesThatLostPermits;
    }

    int faultsInSharedTransactions() {
        return faultsInSharedTransactions;
    }

    /** Ends the run if an executor has ended without being killed. */
    void requireAlive() {
        executors.forEach(ProofProcess::requireAlive);
    }

    void killExecutors() {
        executors.forEach(ProofProcess::kill);
    }

    /** Must be the first fault: after a crash, a partition shares no transaction for its backlog, nor for 10 s. */
    private Point killInSharedTransaction() throws SQLException {
        writers.allow(ROWS_PER_FAULT);
        String sharers = "SELECT executor FROM proof_effect GROUP BY executor, xid HAVING count(*) > 1";
        testbed.requireInTime(
                Wait.until(testbed.timeout, 200, () -> {
                    addSharingBurst();
                    return !testbed.sql.texts(sharers).isEmpty();
                }),
                "no executor committed several commands in one transaction");
        int victim = NAMES.indexOf(testbed.sql.texts(sharers).getFirst());
        executors
                .get(victim)
                .blockAt(
                        KillPointInterceptor.ExecutorStep.IN_SHARED_TRANSACTION,
                        1 + random.nextInt(3),
                        FEED_INTERVAL,
                        this::addSharingBurst);
        restart(victim);
        faultsInSharedTransactions++;
        requireRunning();
        return deck.draw(Point.IN_HANDLER);
    }

    /**
     * The writers alone offer few chances to share, and almost none behind a backlog. A busy machine needs many, because
     * a transaction takes no second command once the first has been slow.
     */
    private void addSharingBurst() throws SQLException {
        trickle();
        try (Connection connection = testbed.sql.connect()) {
            if (!isBurstPending(connection)) {
                connection.setAutoCommit(false);
                String key = SHARING_PREFIX + random.nextInt(SHARING_KEYS);
                for (int i = 0; i < SHARING_BURST; i++) {
                    burstInserts.insertCommand(connection, true, key, 0, HandlerScript.WELL);
                }
                connection.commit();
            }
        }
    }

    private static boolean isBurstPending(Connection connection) throws SQLException {
        String pending = "SELECT 1 FROM %s AND starts_with(ordering_key, '%s') LIMIT 1"
                .formatted(RowInserter.PENDING_COMMANDS, SHARING_PREFIX);
        return !SqlRunner.list(connection, pending, _ -> true).isEmpty();
    }

    /** The handler wakes up after its transaction has ended and the other executor has run its command. */
    private void pauseInHandler(ProofProcess victim) throws SQLException {
        block(victim, KillPointInterceptor.ExecutorStep.IN_HANDLER);
        victim.pause();
        String locked = "SELECT id FROM %1$s AND id NOT IN (SELECT id FROM %1$s FOR UPDATE SKIP LOCKED)";
        timedOut.addAll(testbed.sql.texts(locked.formatted(RowInserter.PENDING_COMMANDS)));
        Wait.millis(ExecutorChildSettings.LEASE.toMillis() + 1_500);
        awaitReclaimedPermits();
        victim.resume();
        victim.send(ParentChannel.GO);
    }

    /** Waits until the running executor has given up the frozen one, which wakes up with permits that it has lost. */
    private void awaitReclaimedPermits() throws SQLException {
        String known = "SELECT executor FROM tailrace.limit_executor";
        List<String> holders = testbed.sql.texts("SELECT executor FROM tailrace.limit_share WHERE held > 0");
        testbed.requireInTime(
                Wait.until(testbed.timeout, 100, () -> testbed.sql.texts(known).size() <= 1),
                "a frozen executor kept its permits");
        if (!testbed.sql.texts(known).containsAll(holders)) {
            freezesThatLostPermits++;
        }
    }

    private void endSessions(ProofProcess victim) throws SQLException {
        block(victim, KillPointInterceptor.ExecutorStep.IN_HANDLER);
        long from = testbed.sql.number(NOW_MICROS);
        testbed.sql.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                + " WHERE application_name IN ('tailrace-executor', 'tailrace limits')");
        cuts.add(new LimitsChecker.Cut(from, testbed.sql.number(NOW_MICROS)));
        victim.send(ParentChannel.GO);
    }

    private void block(ProofProcess victim, KillPointInterceptor.ExecutorStep step) throws SQLException {
        victim.blockAt(step, 1 + random.nextInt(3), FEED_INTERVAL, this::trickle);
    }

    private void trickle() throws SQLException {
        writers.requireHealthy();
        if (writers.allowance() <= 0) {
            writers.allow(testbed.pendingCommands() < BUSY_BACKLOG ? TRICKLE_ROWS : BUSY_TRICKLE_ROWS);
        }
    }

    private void restart(int victim) {
        executors.get(victim).kill();
        timedOut.addAll(executors.get(victim).reports(ScriptedHandler.SLOW_RUN));
        limitedRunsOfKilled.addAll(executors.get(victim).reports(LimitedHandlers.REPORT));
        executors.set(victim, start(NAMES.get(victim)));
    }

    private ProofProcess start(String name) {
        return testbed.start(
                name,
                ExecutorMain.class,
                "192m",
                new ExecutorChildSettings(testbed.childSettings(), name, control).arguments());
    }

    private void requireRunning() {
        executors.forEach(executor -> executor.awaitReport(Health.State.READY.name()));
    }
}
