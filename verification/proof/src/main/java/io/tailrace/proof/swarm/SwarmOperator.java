package io.tailrace.proof.swarm;

import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.erase.Eraser;
import io.tailrace.operations.erase.ErasureReport;
import io.tailrace.operations.erase.ErasureTarget;
import io.tailrace.operations.inbound.InboundSeek;
import io.tailrace.operations.inbound.SeekTarget;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.SwarmMain;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** Does what people do to rows that are under way, and tells the ledger what follows from it. Not thread-safe. */
final class SwarmOperator implements AutoCloseable {

    enum Action {
        CANCEL,
        CANCEL_EVENT,
        REQUEST_CANCEL,
        QUEUE,
        RUN_NOW,
        RUN_EVENT_NOW,
        RESCHEDULE,
        REPLACE,
        DELETE,
        DELETE_TENANT,
        LOCK,
        PAUSE,
        STEER_SCHEDULE,
        REPLAY,
        REPLAY_TENANT,
        SKIP,
        DISCARD,
        RECONCILE,
        ERASE,
        SEEK,
        END_LEASE,
        RESTART,
        RENAME
    }

    /** People mostly deal with the rows that are stuck. */
    private static final int CANDIDATES = 4;

    /** After a rename, an event has a delivery under each name. */
    private static final String LOCK = """
            SELECT (SELECT 1 FROM tailrace.internal_command WHERE id = '%1$s' FOR KEY SHARE SKIP LOCKED),
                ARRAY(SELECT 1 FROM tailrace.delivery WHERE event_id = '%1$s' FOR KEY SHARE SKIP LOCKED)""";

    private static final String OF_OTHER_TENANT = """
            SELECT FROM (SELECT id, tenant_id FROM tailrace.internal_command UNION ALL SELECT id, tenant_id FROM tailrace.outbox) r
            WHERE id = '%s' AND tenant_id IS DISTINCT FROM '%s'""";

    private static final String PAUSE_OR_RESUME = """
            SELECT tailrace.%1$s_commands('swarm.*'), tailrace.%1$s_events('%2$s'), tailrace.%1$s_events('%3$s'),
                tailrace.%1$s_commands('swarm.*@tenant-0'), tailrace.%1$s_events('%2$s', '*@tenant-1')""";

    private static final List<String> SCHEDULE_FUNCTIONS =
            List.of("pause_schedule", "resume_schedule", "run_schedule_now");

    private final Testbed testbed;
    private final Connection connection;
    private final Connection locker;
    private final SwarmLedger ledger;
    private final SwarmSender sender;
    private final SwarmDeleter deleter;
    private final Random random;
    private final SwarmNames names;
    private final List<ProofProcess> executors = new ArrayList<>();
    private TailraceConfig config;
    private DeadLetterAdmin deadLetters;
    private int requests;

    /** Starts two executors, and waits until they run. */
    SwarmOperator(Testbed testbed, Connection connection, SwarmLedger ledger, SwarmSender sender, Random random)
            throws SQLException {
        this.testbed = testbed;
        this.connection = connection;
        this.ledger = ledger;
        this.sender = sender;
        this.random = random;
        this.deleter = new SwarmDeleter(connection, ledger, random);
        this.names = new SwarmNames(testbed);
        this.config = names.config();
        this.deadLetters = new DeadLetterAdmin(config);
        executors.addAll(List.of(start(0), start(1)));
        awaitExecutors();
        this.locker = testbed.sql.connect();
        locker.setAutoCommit(false);
    }

    private ProofProcess start(int number) {
        return testbed.start(
                "swarm-executor-" + number,
                SwarmMain.class,
                "192m",
                testbed.childSettings().arguments(number == 0, names.renames()));
    }

    /** Returns whether the action found something to act on. */
    boolean perform(Action action) throws SQLException {
        List<String> open = ledger.oldestOpen(CANDIDATES);
        if (action == Action.ERASE && (open.isEmpty() || random.nextBoolean())) {
            open = ledger.owedEvents(CANDIDATES);
        }
        if (open.isEmpty()) {
            return action == Action.DELETE_TENANT && deleteTenant();
        }
        String id = pick(open);
        return switch (action) {
            case CANCEL -> change("SELECT tailrace.cancel_command('%s')", id, ledger::mustNotRun);
            case CANCEL_EVENT -> new SwarmEvents(connection, ledger, config.source()).cancel();
            case REQUEST_CANCEL -> requestCancel(id);
            case QUEUE -> queue(id);
            case RUN_NOW -> change("SELECT tailrace.run_command_now('%s')", id, _ -> {});
            case RUN_EVENT_NOW -> new SwarmEvents(connection, ledger, config.source()).runNow();
            case RESCHEDULE ->
                change("SELECT tailrace.reschedule_command('%s', now() + '2 s')", id, ledger::mayBeOvertaken);
            case REPLACE -> change("SELECT outcome FROM tailrace.replace_command('%s')", id, ledger::mustNotRun);
            // The DELETE would wait for ever for this thread's own locks.
            case DELETE -> run(locker, "ROLLBACK") && deleter.deleteRow(id);
            case DELETE_TENANT -> deleteTenant();
            case LOCK -> run(locker, random.nextInt(4) == 0 ? "ROLLBACK" : LOCK.formatted(id));
            case PAUSE -> pauseOrResume(pick(List.of("pause", "resume")));
            case STEER_SCHEDULE ->
                run(connection, "SELECT tailrace.%s('%s')".formatted(pick(SCHEDULE_FUNCTIONS), SwarmWorkload.SCHEDULE));
            case REPLAY -> replayAll();
            case REPLAY_TENANT -> replayTenant(pick(SwarmWorkload.TENANT_IDS));
            case SKIP -> onDeadLetter(deadLetters::skip, ledger::mayBeOvertaken);
            // The row may have been replayed and completed before its dead letter is removed.
            case DISCARD -> onDeadLetter(deadLetters::discard, ledger::needNotRun);
            case RECONCILE ->
                new Reconciliation(config, Clock.systemUTC())
                        .run(Optional.empty(), false).stream().anyMatch(counts -> counts.pending() > 0);
            case ERASE -> erase(id);
            case SEEK -> seek();
            case END_LEASE -> leases().endHarmless();
            case RESTART -> restart(random.nextInt(executors.size()));
            case RENAME -> rename();
        };
    }

    private interface Consequence {
        void record(String id) throws SQLException;
    }

    private interface DeadLetterVerb {
        Replay.ActionReport run(String channel, DeadLetterFilter filter, Replay.OperatorRequest request);
    }

    private boolean change(String query, String id, Consequence consequence) throws SQLException {
        boolean isDone = SqlRunner.list(connection, query.formatted(id), row -> row.getString(1))
                .contains("OK");
        if (isDone) {
            consequence.record(id);
            ledger.adoptOtherCommands();
        }
        return isDone;
    }

    /** A backlog that does not run would only cost time. */
    private boolean deleteTenant() throws SQLException {
        return executors.stream().allMatch(executor -> executor.hasReported(Health.State.READY.name()))
                && SqlRunner.list(connection, "SELECT FROM tailrace.pause WHERE kind = 'paused'", _ -> true)
                        .isEmpty()
                && deleter.deleteTenant();
    }

    /** Two callers use one dedup_key, and each is owed a run for its own tenant. Some of those runs die. */
    private boolean queue(String id) throws SQLException {
        String name = SwarmMain.name(false, random.nextBoolean(), false);
        for (int caller = 0; caller < 2; caller++) {
            String tenant = random.nextInt(3) == 0 ? null : pick(SwarmWorkload.TENANT_IDS);
            ledger.queueBeside(id, name, tenant, new SwarmMain.Script(random.nextInt(2), 0, random.nextInt(4) == 0));
        }
        return true;
    }

    /** Runs are too short to meet, so a lock often stands in for one. */
    private boolean requestCancel(String id) throws SQLException {
        boolean locks = random.nextBoolean();
        if (locks) {
            run(locker, LOCK.formatted(id));
        }
        String outcome = SqlRunner.list(
                        connection, "SELECT tailrace.request_cancel('%s')".formatted(id), row -> row.getString(1))
                .getFirst();
        if (locks) {
            locker.rollback();
        }
        if (outcome.equals("OK")) {
            ledger.mustNotRun(id);
        } else if (outcome.equals("REQUESTED")) {
            ledger.needNotRun(id);
        }
        return !outcome.startsWith("NOT_");
    }

    private static boolean run(Connection session, String sql) throws SQLException {
        SqlRunner.execute(session, sql);
        return true;
    }

    /**
     * Erases the key of a row, for the row's tenant if it has one, and sometimes only for its name. A short wait often leaves
     * the erasure incomplete.
     */
    private boolean erase(String id) throws SQLException {
        SwarmLedger.Subject subject = ledger.subjectOf(id).orElse(null);
        if (subject == null) {
            return false;
        }
        boolean namesIt = random.nextBoolean();
        ErasureTarget target = new ErasureTarget(
                subject.tenant(),
                Optional.of(subject.key()),
                namesIt ? List.of(new NamePattern(subject.name())) : List.of());
        // An event that arrived during the erasure might be erased without the ledger knowing.
        if (subject.key().startsWith(SwarmSender.KEY_PREFIX) && !sender.isAllReceived(connection)) {
            return false;
        }
        List<String> ids = ledger.rowsOf(subject, namesIt);
        Duration patience = Duration.ofSeconds(random.nextBoolean() ? 0 : 5);
        try {
            Eraser.Request request = new Eraser.Request(target, Set.of(), false, patience, request());
            Eraser eraser = new Eraser(config, request, Clock.systemUTC(), _ -> {});
            ledger.erased(ids, eraser.run().outcome() == ErasureReport.Outcome.ERASED);
            return true;
        } catch (StartRefused refused) {
            // The row has no tenant, and others of its key have one.
            if (target.tenant().isPresent()
                    || !String.valueOf(refused.getMessage()).contains("several tenants")) {
                throw refused;
            }
            return false;
        }
    }

    /** Mostly goes back, which must repeat no effect, and bring no erased event to its handler. */
    private boolean seek() throws SQLException {
        boolean skips = random.nextInt(4) == 0;
        List<InboundSeek.Move> moves = new InboundSeek(config, SwarmMain.INBOUND, Clock.systemUTC())
                .run(new InboundSeek.Request(
                        new SeekTarget.Time(skips ? InboundSeek.LATEST : InboundSeek.EARLIEST),
                        Optional.empty(),
                        true,
                        false));
        if (skips) {
            ledger.skippedUnreceived();
        }
        return moves.stream().anyMatch(move -> move.skipped() + move.repeated() > 0);
    }

    SwarmLeases leases() {
        return new SwarmLeases(connection, ledger, config.source());
    }

    /** Leaves an executor alone that is still starting. */
    private boolean restart(int number) {
        if (!executors.get(number).hasReported(Health.State.READY.name())) {
            return false;
        }
        executors.get(number).kill();
        executors.set(number, start(number));
        return true;
    }

    /** Kills the executors, so that the new names also take over leases and unfinished records. */
    private boolean rename() throws SQLException {
        if (!executors.stream().allMatch(executor -> executor.hasReported(Health.State.READY.name()))) {
            return false;
        }
        killExecutors();
        names.rename(this::request);
        startExecutors();
        return true;
    }

    void awaitExecutors() {
        executors.forEach(executor -> executor.awaitReport(Health.State.READY.name()));
    }

    /** Sometimes also ends their leases, which nobody holds then. */
    void killExecutors() throws SQLException {
        executors.forEach(ProofProcess::kill);
        leases().endAfterKill(random.nextBoolean());
    }

    /** Replaces the killed executors, and takes over the names and the partition count that hold now. */
    void startExecutors() {
        config = names.config();
        deadLetters = new DeadLetterAdmin(config);
        executors.clear();
        executors.addAll(List.of(start(0), start(1)));
    }

    /** All channels that there have been. */
    List<String> allChannels() {
        return names.allChannels();
    }

    private boolean pauseOrResume(String verb) throws SQLException {
        return run(
                connection,
                PAUSE_OR_RESUME.formatted(verb, names.of(SwarmMain.SUBSCRIPTION), names.of(SwarmMain.HOOKED)));
    }

    private boolean onDeadLetter(DeadLetterVerb verb, Consequence consequence) throws SQLException {
        boolean isDone = false;
        for (String channel : names.channels()) {
            List<String> dead = deadRows(channel);
            if (!dead.isEmpty()) {
                String id = pick(dead);
                if (!verb.run(channel, DeadLetterFilter.ofRows(Set.of(id)), request())
                        .rows()
                        .isEmpty()) {
                    consequence.record(id);
                    isDone = true;
                }
            }
        }
        return isDone;
    }

    /** Mends the cause of every dead row, and replays those whose dead letter has been written. */
    boolean replayAll() throws SQLException {
        boolean isDone = false;
        for (String channel : names.channels()) {
            List<String> dead = mendDeadRows(channel);
            if (dead.isEmpty()) {
                continue;
            }
            for (Replay.LetterResult result : deadLetters
                    .replay(channel, DeadLetterFilter.ofRows(Set.copyOf(dead)), request())
                    .rows()) {
                if (result.outcome() == Replay.Outcome.DUPLICATE) {
                    // Another pending command has its dedup_key, and may wait behind it.
                    deadLetters.skip(
                            channel,
                            DeadLetterFilter.ofRows(Set.of(result.letter().rowId())),
                            request());
                }
                isDone = true;
            }
        }
        return isDone;
    }

    /** The tenants share their keys, so the rows that this frees may wait behind another tenant's dead letter next. */
    private boolean replayTenant(String tenant) throws SQLException {
        boolean isDone = false;
        for (String channel : names.channels()) {
            mendDeadRows(channel);
            DeadLetterFilter filter = DeadLetterFilter.ALL.withTenant(Optional.of(tenant));
            for (Replay.LetterResult result :
                    deadLetters.replay(channel, filter, request()).rows()) {
                String id = result.letter().rowId();
                if (!SqlRunner.list(connection, OF_OTHER_TENANT.formatted(id, tenant), _ -> true)
                        .isEmpty()) {
                    throw new ProofAbortedException(
                            "The replay of %s has selected row %s, which is not that tenant's.".formatted(tenant, id));
                }
                isDone = true;
            }
        }
        return isDone;
    }

    private List<String> mendDeadRows(String channel) throws SQLException {
        List<String> dead = deadRows(channel);
        for (String id : dead) {
            SqlRunner.execute(connection, "INSERT INTO proof_swarm_mended VALUES (?::uuid) ON CONFLICT DO NOTHING", id);
        }
        return dead;
    }

    private List<String> deadRows(String channel) throws SQLException {
        String query = channel.equals(Topics.COMMANDS)
                ? "SELECT id FROM tailrace.internal_command JOIN proof_swarm USING (id) WHERE status = 'DEAD'"
                : "SELECT event_id FROM tailrace.delivery WHERE status = 'DEAD' AND subscription = '" + channel + "'";
        return SqlRunner.list(connection, query, row -> row.getString(1));
    }

    private Replay.OperatorRequest request() {
        return new Replay.OperatorRequest("swarm-" + ++requests, "tailrace prove commands", false);
    }

    private String pick(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Releases the locks and ends the pauses. */
    void endTrouble() throws SQLException {
        locker.rollback();
        pauseOrResume("resume");
    }

    void requireExecutorsAlive() {
        executors.forEach(ProofProcess::requireAlive);
    }

    @Override
    public void close() throws SQLException {
        locker.close();
    }
}
