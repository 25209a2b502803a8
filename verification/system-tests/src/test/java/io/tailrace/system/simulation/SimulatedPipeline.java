package io.tailrace.system.simulation;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.operations.upkeep.OverdueCommands;
import io.tailrace.router.topology.SimulatedBroker;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import io.tailrace.system.simulation.GuaranteeViolation.Guarantee;
import io.tailrace.system.simulation.SimulationStep.Execute.End;
import io.tailrace.testkit.MutableClock;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Connects the simulated engine, router and executors through in-memory topics and controls the clocks, for one
 * scenario.
 */
final class SimulatedPipeline implements AutoCloseable {

    static final int UNLIMITED = Integer.MAX_VALUE;

    static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private static final int MAX_MESSAGE_BYTES = 256 << 10;

    private static final int LOWERED_BYTES = 64 << 10;

    /** A pipeline that is not idle after this many rounds is considered to be in a loop. */
    private static final int MAX_ROUNDS = 400;

    /** Fires the router's due timers without advancing the simulated clocks. */
    private static final Duration TICK = Duration.ofMillis(1);

    private static final Duration OVERDUE = Duration.ofMinutes(15);

    private static final StopSignal NO_PAUSE = new StopSignal() {
        @Override
        public boolean sleep(Duration time) {
            return true;
        }
    };

    private static final Topics TOPICS = SimulatedRouter.topics();

    private final MutableClock clock = MutableClock.at(START);
    private final MutableClock routerClock = MutableClock.at(START);
    private final SimulatedBroker broker = new SimulatedBroker(clock::millis);
    private final SimulatedSessions sessions;
    private final SimulatedTasks tasks;
    private final SimulatedPublication publication;
    private final SimulatedEngine engine;
    private final List<SimulatedExecutor> executors = List.of(
            new SimulatedExecutor(this, SimulatedChannel.ofCommands()),
            new SimulatedExecutor(this, SimulatedChannel.ofEvents()));
    private final InvariantChecker checker;
    private final SimulatedApplication application;
    private final DedupModel dedupModel;
    private final SimulatedStandby standby;
    private final SimulatedRoutes routing;
    private final SimulatedOperator operator;
    private final SimulatedLimit limit;
    private int replays;
    private int commits;

    /** @param directory the router's state directory */
    SimulatedPipeline(SimulationScenario scenario, SimulatedSessions sessions, Path directory) {
        this.sessions = sessions;
        SimulatedRouter router = new SimulatedRouter(routerClock, broker, directory, MAX_MESSAGE_BYTES);
        this.tasks = new SimulatedTasks(router, this::write);
        this.publication = new SimulatedPublication(sessions.observer(), sessions.owner());
        this.engine = new SimulatedEngine(publication::skips);
        this.routing = new SimulatedRoutes(router);
        this.checker = new InvariantChecker();
        this.application = new SimulatedApplication(this, sessions.concurrent());
        this.dedupModel = new DedupModel(this, sessions.concurrent());
        this.standby = new SimulatedStandby(this, scenario.count(SimulationStep.Failover.class));
        this.operator =
                new SimulatedOperator(this, sessions.locker(), sessions.config().source());
        this.limit = new SimulatedLimit(this, sessions.config().limits().get(0));
    }

    Instant now() {
        return clock.instant();
    }

    SimulatedDatabase database() {
        return sessions.worker();
    }

    /** Returns the session for reading while the other sessions are in transactions. */
    SimulatedDatabase observer() {
        return sessions.observer();
    }

    SimulatedTasks router() {
        return tasks;
    }

    SimulatedEngine engine() {
        return engine;
    }

    InvariantChecker checker() {
        return checker;
    }

    SimulatedApplication application() {
        return application;
    }

    SimulatedOperator operator() {
        return operator;
    }

    SimulatedLimit limit() {
        return limit;
    }

    DedupModel dedupModel() {
        return dedupModel;
    }

    ModelRow row(UUID id) {
        return application.row(id);
    }

    /** Passes new WAL entries to the engine. Call it after a commit that may have written some. */
    void captureWal() throws SQLException {
        Map<Long, List<TopicRecord>> byTransaction = new LinkedHashMap<>();
        observer()
                .drainWal()
                .forEach(entry -> byTransaction
                        .computeIfAbsent(entry.xid(), _ -> new ArrayList<>())
                        .add(SimulatedRawRecords.command(entry, now())));
        byTransaction.values().forEach(engine::commit);
        onCommit();
    }

    void onCommit() throws SQLException {
        commits++;
        standby.takeSnapshot();
    }

    /** Changes whenever the tables may have changed. */
    int commits() {
        return commits;
    }

    void onCompleted(ModelRow row) {
        checker.done(row);
        dedupModel.onCommit(row);
        if (row.isEvent()) {
            standby.catchUp();
        }
    }

    int publish(int rows, int lost) throws SQLException {
        if (publication.refusesEngine()) {
            return 0;
        }
        List<TopicRecord> batch = engine.publish(rows);
        batch.forEach(this::write);
        engine.marks(now(), tasks.count()).forEach(this::write);
        if (lost > 0) {
            engine.crash(lost);
        }
        return batch.size();
    }

    /** Returns the number of records that the router has read. */
    int route(int records) {
        return tasks.route(records);
    }

    /**
     * Follows the steps of {@code topics grow}. The split of the router's state is real, and the rest is imitated.
     *
     * @param firstMoves how many entries of each task a first, killed run moves
     */
    void grow(int factor, int firstMoves) {
        int count = tasks.count() * factor;
        if (count <= SimulatedTopic.MAX_PARTITIONS) {
            engine.stopAndRaiseEpoch();
            tasks.grow(count, firstMoves);
            executors.forEach(executor -> executor.copyUnread(count, false));
        }
    }

    /** Imitates {@code topics move}, after which all of Tailrace's own offsets start at 0 again. */
    void move() {
        engine.stopAndRaiseEpoch();
        tasks.move();
        executors.forEach(executor -> executor.copyUnread(tasks.count(), true));
    }

    void multiplyPartitions(int factor) {
        executors.get(1).multiplyPartitions(factor);
    }

    void loseDueCommands() {
        executors.get(0).loseFirstDispatches();
    }

    void loseRedeliveredEvents() {
        executors.get(1).loseRedeliveries();
    }

    void lowerMessageLimit() {
        tasks.forEach(task -> task.restart(LOWERED_BYTES));
    }

    int execute(int records, End end) throws SQLException {
        int done = 0;
        for (SimulatedExecutor executor : executors) {
            done += executor.run(records - done, end);
        }
        return done;
    }

    /** An operator replays a dead letter of the router or the subscription, if there is one. */
    void replay(ModelRow event) {
        TopicRecord deadLetter = checker.removeDeadLetter(event);
        if (deadLetter != null) {
            broker.allow(event.id.toString());
            tasks.contracts().mend(event.id.toString());
            event.reordered = true;
            // An event that the router delivers late also reaches its subscription late.
            if (event.subscriptionRow != null) {
                event.subscriptionRow.reordered = true;
            }
            event.failures = 0;
            Headers headers = deadLetter.headers().toBuilder()
                    .put(HeaderName.KIND, RecordKind.REPLAY.text())
                    .put(HeaderName.ATTEMPT, 0)
                    .remove(HeaderName.NOT_BEFORE)
                    .remove(HeaderName.WAIT)
                    .remove(HeaderName.ERROR_STACK)
                    .put(HeaderName.REPLAY_ID, "replay-" + ++replays)
                    .put(HeaderName.REPLAY_COUNT, 1)
                    .build();
            write(new TopicRecord(TOPICS.retry(event.channel()), Bytes.utf8(event.key), deadLetter.value(), headers));
        }
    }

    /** Writes an executor's reply to the retry topic. */
    void reply(TopicRecord reply) {
        write(reply);
    }

    private void write(TopicRecord record) {
        if (SimulatedTasks.reads(record.topic())) {
            tasks.append(record);
        } else if (record.topic().endsWith(".dlq")) {
            checker.recordDeadLetter(record);
        } else {
            if (record.isDelivery()) {
                routing.checkDelivery(application.row(record), record);
                checker.done(application.row(record));
            }
            executors.stream().filter(each -> each.reads(record.topic())).forEach(each -> each.send(record));
        }
    }

    /** Advances the clocks and fires the router's due timers once. */
    void advanceTime(Duration time) {
        clock.advance(time);
        routerClock.advance(time);
        tasks.tick(time);
    }

    void setRouterClockSkew(Duration ahead) {
        routerClock.set(now().plus(ahead));
    }

    /** Runs all parts until they are idle, without advancing time. */
    void runUntilIdle() throws SQLException {
        int idleRounds = 0;
        for (int round = 0; idleRounds < 2; round++) {
            if (round == MAX_ROUNDS) {
                throw new GuaranteeViolation(
                        Guarantee.ROUTER_MAKES_PROGRESS, "the parts exchange the same rows in an endless loop");
            }
            dedupModel.retry();
            int moved = publish(UNLIMITED, 0) + route(UNLIMITED) + execute(UNLIMITED, End.WELL);
            tasks.tick(TICK);
            idleRounds = moved == 0 ? idleRounds + 1 : 0;
        }
    }

    /** Dispatches overdue commands that no executor has, provided that engine and router have caught up. */
    void runUpkeep() throws SQLException {
        if (engine.isCaughtUp() && tasks.isCaughtUp()) {
            new OverdueCommands(TableNames.DEFAULT)
                    .redispatch(
                            database().connectionAt(now()),
                            OVERDUE,
                            executors.get(0).inFlight(),
                            NO_PAUSE);
            database().connectionAt(now()).commit();
            captureWal();
        }
    }

    SimulatedBroker broker() {
        return broker;
    }

    SimulatedPublication publication() {
        return publication;
    }

    SimulatedRoutes routing() {
        return routing;
    }

    SimulatedStandby standby() {
        return standby;
    }

    @Override
    public void close() throws SQLException {
        tasks.forEach(SimulatedRouter::close);
        sessions.clear();
        publication.undo();
    }
}
