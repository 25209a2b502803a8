package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.operations.upkeep.OverdueRows;
import io.tailrace.router.topology.SimulatedBroker;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.Died;
import io.tailrace.router.topology.SimulatedRouter.Sent;
import io.tailrace.router.topology.SimulatedRouter.Setup;
import io.tailrace.schema.Ownership;
import io.tailrace.system.simulation.Step.Execute.End;
import io.tailrace.system.simulation.Violation.Promise;
import io.tailrace.testkit.MutableClock;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Connects the simulated engine, router and executors through in-memory topics and controls the clocks, for one
 * scenario.
 */
final class World implements AutoCloseable {

    /**
     * The simulation's database sessions.
     *
     * @param worker used by executors, and by the application between their transactions
     * @param meanwhile used by the application concurrently with an executor's transaction
     * @param observer reads committed state
     * @param owner the owner of the tables
     */
    record Sessions(Database worker, Database meanwhile, Database observer, Ownership owner) {

        void clear() throws SQLException {
            worker.rollback();
            meanwhile.rollback();
            observer.clear();
        }
    }

    static final int EVERYTHING = Integer.MAX_VALUE;

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private static final int MAX_MESSAGE_BYTES = 256 << 10;

    private static final int LOWERED_BYTES = 64 << 10;

    private static final int MOST_DEATHS = 8;

    /** A pipeline that is not idle after this many rounds is considered to be in a loop. */
    private static final int MOST_ROUNDS = 400;

    /** Fires the router's due timers without advancing the simulated clocks. */
    private static final Duration TICK = Duration.ofMillis(1);

    private static final Duration OVERDUE = Duration.ofMinutes(15);

    private static final Topics TOPICS = SimulatedRouter.topics();

    /** The unread records of a router input topic, and the offset of the first one. */
    private static final class Input {
        private final Deque<Sent> records = new ArrayDeque<>();
        private long offset;
    }

    private final MutableClock truth = MutableClock.at(START);
    private final MutableClock clockOfRouter = MutableClock.at(START);
    private final SimulatedBroker broker = new SimulatedBroker(truth::millis);
    private final Map<String, Input> inputs = new HashMap<>();
    private final List<String> inputOrder = List.of(
            TOPICS.rawEvents(),
            TOPICS.rawCommands(),
            TOPICS.retry(Topics.EVENTS),
            TOPICS.retry(Topics.COMMANDS),
            TOPICS.retry(SimulatedRouter.SUBSCRIPTION));
    private final Sessions sessions;
    private final SimulatedRouter router;
    private final Publication publication;
    private final Engine engine;
    private final List<Executor> executors =
            List.of(new Executor(this, Channel.ofCommands()), new Executor(this, Channel.ofEvents()));
    private final Check check;
    private final Application application;
    private final Things things;
    private final Standby standby;
    private final Routing routing;
    private int deaths;
    private int replays;
    private int commits;

    /** @param directory the router's state directory */
    World(History history, Sessions sessions, Path directory) {
        this.sessions = sessions;
        this.router = new SimulatedRouter(
                clockOfRouter,
                broker,
                directory,
                new Setup(history.laneRows(), MAX_MESSAGE_BYTES, history.atLeastOnce()));
        this.publication = new Publication(sessions.observer(), sessions.owner());
        this.engine = new Engine(publication::skips);
        this.routing = new Routing(router);
        this.check = new Check(history.atLeastOnce());
        this.application = new Application(this);
        this.things = new Things(this, sessions.meanwhile());
        this.standby = new Standby(this, history.count(Step.Failover.class));
        inputOrder.forEach(topic -> inputs.put(topic, new Input()));
    }

    Instant now() {
        return truth.instant();
    }

    Database database() {
        return sessions.worker();
    }

    /** Returns the session for reading while the other sessions are in transactions. */
    Database observer() {
        return sessions.observer();
    }

    SimulatedRouter router() {
        return router;
    }

    Engine engine() {
        return engine;
    }

    Check check() {
        return check;
    }

    Application application() {
        return application;
    }

    Things things() {
        return things;
    }

    Row row(UUID id) {
        return application.row(id);
    }

    /** Passes new WAL entries to the engine. Call it after a commit that may have written some. */
    void logged() throws SQLException {
        Map<Long, List<Sent>> byTransaction = new LinkedHashMap<>();
        observer()
                .log()
                .forEach(entry -> byTransaction
                        .computeIfAbsent(entry.xid(), xid -> new ArrayList<>())
                        .add(Raw.command(entry)));
        byTransaction.values().forEach(engine::commit);
        committed();
    }

    void committed() throws SQLException {
        commits++;
        standby.follow();
    }

    /** Changes whenever the tables may have changed. */
    int commits() {
        return commits;
    }

    void done(Row row) {
        check.done(row);
        things.done(row);
        if (row.isEvent()) {
            standby.catchUp();
        }
    }

    int publish(int rows, int lost) throws SQLException {
        if (publication.refusesEngine()) {
            return 0;
        }
        List<Sent> batch = engine.publish(rows);
        batch.forEach(this::write);
        if (lost > 0) {
            engine.crash(lost);
        }
        return batch.size();
    }

    /** Feeds the router from its topics in round-robin order and returns the number of records read. */
    int route(int records) {
        int read = 0;
        boolean isEmpty = false;
        while (!isEmpty && read < records) {
            isEmpty = true;
            for (String topic : inputOrder) {
                Input input = input(topic);
                if (read < records && !input.records.isEmpty()) {
                    isEmpty = false;
                    read++;
                    if (survives(() -> router.take(input.records.getFirst(), input.offset))) {
                        input.records.removeFirst();
                        input.offset++;
                    }
                }
            }
        }
        return read;
    }

    private boolean survives(Supplier<List<Sent>> work) {
        try {
            work.get().forEach(this::write);
            deaths = 0;
            return true;
        } catch (Died died) {
            if (++deaths > MOST_DEATHS) {
                throw new Violation(Promise.ROUTER_GOES_ON, "the router crashes repeatedly: " + cause(died));
            }
            return false;
        }
    }

    private static Throwable cause(Throwable thrown) {
        Throwable cause = thrown.getCause();
        return cause == null ? thrown : cause(cause);
    }

    void tear(String store) {
        if (router.setup().atLeastOnce()) {
            inputOrder.stream()
                    .map(this::input)
                    .filter(input -> !input.records.isEmpty())
                    .findFirst()
                    .ifPresent(input -> router.takeTorn(input.records.getFirst(), input.offset, store));
        }
    }

    void multiplyPartitions(int factor) {
        executors.get(1).multiplyPartitions(factor);
    }

    void lower() {
        router.restart(new Setup(
                router.setup().laneRows(), LOWERED_BYTES, router.setup().atLeastOnce()));
    }

    int execute(int records, End end) throws SQLException {
        int done = 0;
        for (Executor executor : executors) {
            done += executor.run(records - done, end);
        }
        return done;
    }

    /** An operator replays a dead letter of the router or the subscription, if there is one. */
    void replay(Row event) {
        Sent letter = check.takeLetter(event);
        if (letter != null) {
            broker.allow(event.id.toString());
            event.moved = true;
            event.failures = 0;
            Headers headers = letter.headers().toBuilder()
                    .put(HeaderName.KIND, Kind.REPLAY.text())
                    .put(HeaderName.ATTEMPT, 0)
                    .remove(HeaderName.NOT_BEFORE)
                    .remove(HeaderName.WAIT)
                    .remove(HeaderName.ERROR_STACK)
                    .put(HeaderName.REPLAY_ID, "replay-" + ++replays)
                    .put(HeaderName.REPLAY_COUNT, 1)
                    .build();
            write(new Sent(TOPICS.retry(event.channel()), Bytes.utf8(event.key), letter.value(), headers));
        }
    }

    /** Writes an executor's reply to the retry topic. */
    void answer(Sent answer) {
        write(answer);
    }

    private void write(Sent sent) {
        if (inputs.containsKey(sent.topic())) {
            input(sent.topic()).records.addLast(sent);
        } else if (sent.topic().endsWith(".dlq")) {
            check.letter(sent);
        } else {
            if (sent.isDelivery()) {
                routing.check(application.row(sent), sent.topic());
                check.delivered(application.row(sent));
            }
            executors.stream().filter(each -> each.reads(sent.topic())).forEach(each -> each.send(sent));
        }
    }

    private Input input(String topic) {
        return Objects.requireNonNull(inputs.get(topic));
    }

    /** Advances the clocks and fires the router's due timers once. */
    void pass(Duration time) {
        truth.advance(time);
        clockOfRouter.advance(time);
        survives(() -> router.tick(time));
    }

    void setClock(Duration ahead) {
        clockOfRouter.set(now().plus(ahead));
    }

    /** Runs all parts until they are idle, without advancing time. */
    void settle() throws SQLException {
        int quiet = 0;
        for (int round = 0; quiet < 2; round++) {
            if (round == MOST_ROUNDS) {
                throw new Violation(Promise.ROUTER_GOES_ON, "the parts exchange the same rows in an endless loop");
            }
            things.retry();
            int moved = publish(EVERYTHING, 0) + route(EVERYTHING) + execute(EVERYTHING, End.WELL);
            survives(() -> router.tick(TICK));
            quiet = moved == 0 ? quiet + 1 : 0;
        }
    }

    /** Dispatches overdue commands that no executor has, provided that engine and router have caught up. */
    void upkeep() throws SQLException {
        if (engine.isThrough() && inputs.values().stream().allMatch(input -> input.records.isEmpty())) {
            new OverdueRows(TableNames.DEFAULT)
                    .wake(database().at(now()), OVERDUE, executors.get(0).inHand(), pause -> true);
            database().at(now()).commit();
            logged();
        }
    }

    SimulatedBroker broker() {
        return broker;
    }

    Publication publication() {
        return publication;
    }

    Routing routing() {
        return routing;
    }

    Standby standby() {
        return standby;
    }

    @Override
    public void close() throws SQLException {
        router.close();
        sessions.clear();
        publication.undo();
    }
}
