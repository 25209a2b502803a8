package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the application and its operators: performs their actions on the database and records the expected outcome
 * of each row.
 */
final class SimulatedApplication {

    private static final Duration FOREVER = Duration.ofDays(36_500);

    /** The simulated clock stands still between steps, but a real {@code created_at} rises with each row. */
    private static final String INSERT = """
            INSERT INTO tailrace.internal_command (id, command_name, ordering_key, run_at, payload, created_at)
            VALUES (?, ?, ?, ?::timestamptz, ?::json, now() + nextval('sim.ids') * interval '1 microsecond')""";

    private final SimulatedPipeline world;
    private final SimulatedDatabase session;
    private final Map<String, ModelRow> rows = new LinkedHashMap<>();
    private final Map<UUID, ModelRow> byId = new HashMap<>();
    private final Set<String> paused = new HashSet<>();
    private boolean areEventsPaused;

    /** @param session for what happens while a handler runs */
    SimulatedApplication(SimulatedPipeline world, SimulatedDatabase session) {
        this.world = world;
        this.session = session;
    }

    void insert(String name, String key, Duration delay, String script) throws SQLException {
        insert(add(name, ModelRow.idOf(name), key, script), delay, "{}");
    }

    void insertLarge(String name, String key, Duration delay) throws SQLException {
        insert(add(name, ModelRow.idOf(name), key, ""), delay, SimulatedRawRecords.LARGE_PLACEHOLDER);
    }

    /** A record of the deleted row may still be under way, and then runs the new row in its place. */
    void reinsert(ModelRow deleted, String name, String script) throws SQLException {
        ModelRow row = add(name, deleted.id, deleted.key, script);
        insert(row, Duration.ZERO, "{}");
        row.reordered = true;
    }

    private void insert(ModelRow row, Duration delay, String payload) throws SQLException {
        row.dueAt = world.now().plus(delay);
        row.reordered = delay.equals(FOREVER);
        world.database().queryAndCommit(world.now(), INSERT, row.id, "run-" + row.key, row.key, runAt(delay), payload);
        world.captureWal();
    }

    void publish(String name, String key, String topic, String script) throws SQLException {
        UUID id = ModelRow.idOf(name);
        ModelRow row = add(name, id, key, "");
        if (topic.equals(SimulatedChannel.SUBSCRIBED_TOPIC)) {
            ModelRow handler = new ModelRow(name + "-handled", id, key, script);
            handler.topic = SimulatedRouter.SUBSCRIPTION;
            rows.put(handler.name, handler);
            row.subscriptionRow = handler;
        }
        world.engine().commit(List.of(SimulatedRawRecords.event(row, topic)));
        row.topic = topic;
        world.onCommit();
    }

    ModelRow add(String name, UUID id, String key, String script) {
        ModelRow row = new ModelRow(name, id, key, script);
        rows.put(name, row);
        byId.put(id, row);
        return row;
    }

    void reschedule(String name, Duration delay) throws SQLException {
        if (change(name, "SELECT tailrace.reschedule_command(?, ?::timestamptz)", runAt(delay))) {
            onNewTime(Objects.requireNonNull(find(name)), delay);
        }
    }

    void runNow(String name) throws SQLException {
        ModelRow row = find(name);
        if (row != null && row.isEvent()) {
            world.operator().runEventNow(row);
        } else if (change(name, "SELECT tailrace.run_command_now(?)")) {
            onNewTime(Objects.requireNonNull(row), Duration.ZERO);
        }
    }

    /** A command that stays due keeps its place. */
    private void onNewTime(ModelRow row, Duration delay) {
        row.reordered |= !delay.isZero() || row.dueAt.isAfter(world.now());
    }

    void requeue(String name) throws SQLException {
        if (change(name, "SELECT tailrace.requeue_command(?)")) {
            ModelRow row = Objects.requireNonNull(find(name));
            row.failures = 0;
            row.reordered |= !stopsKey("run-" + row.key);
        }
    }

    void skip(String name) throws SQLException {
        if (change(name, "SELECT tailrace.skip_command(?)")) {
            Objects.requireNonNull(find(name)).reordered = true;
        }
    }

    void cancel(String name) throws SQLException {
        ModelRow row = find(name);
        if (row != null && row.isEvent()) {
            world.operator().cancelEvent(row);
        } else if (change(name, "SELECT tailrace.cancel_command(?)")) {
            Objects.requireNonNull(find(name)).cancelled = true;
        }
    }

    void requestCancel(String name) throws SQLException {
        ModelRow row = find(name);
        if (row != null && !row.isEvent()) {
            requestCancel(row, world.database());
        }
    }

    /** Called while the row's handler runs. */
    void onRun(ModelRow row) throws SQLException {
        // The session is shared, and the request must not commit an open change.
        if (row.cancelsDuringRun && !world.dedupModel().isInTransaction()) {
            row.cancelsDuringRun = false;
            requestCancel(row, session);
        }
    }

    private void requestCancel(ModelRow row, SimulatedDatabase caller) throws SQLException {
        String outcome = caller.queryAndCommit(world.now(), "SELECT tailrace.request_cancel(?)", row.id);
        row.cancelled |= "OK".equals(outcome);
        row.isCancelRequested |= "REQUESTED".equals(outcome);
        world.captureWal();
    }

    void replace(String name, String replacement) throws SQLException {
        ModelRow row = find(name);
        if (row != null && !row.isEvent()) {
            String id = world.database()
                    .queryAndCommit(world.now(), "SELECT new_id FROM tailrace.replace_command(?)", row.id);
            if (id != null) {
                row.cancelled = true;
                add(replacement, UUID.fromString(id), row.key, "").reordered = true;
            }
            world.captureWal();
        }
    }

    private boolean change(String name, String call, Object... extraArguments) throws SQLException {
        ModelRow row = find(name);
        if (row == null || row.isEvent()) {
            return false;
        }
        List<Object> arguments = new ArrayList<>(List.of(row.id));
        arguments.addAll(List.of(extraArguments));
        boolean succeeded = "OK".equals(world.database().queryAndCommit(world.now(), call, arguments.toArray()));
        world.captureWal();
        return succeeded;
    }

    void pause(String key) throws SQLException {
        paused.add("run-" + key);
        world.database().queryAndCommit(world.now(), "SELECT tailrace.pause_commands(?)", "run-" + key);
    }

    /** Pauses or resumes all events of the subscription. */
    void pauseEvents(boolean pauses) throws SQLException {
        if (pauses == areEventsPaused) {
            return;
        }
        areEventsPaused = pauses;
        String call = pauses ? "SELECT tailrace.pause_events(?)" : "SELECT tailrace.resume_events(?)";
        world.database().queryAndCommit(world.now(), call, SimulatedRouter.SUBSCRIPTION);
        if (!pauses) {
            dispatchResumed();
        }
    }

    /**
     * Dispatches the rows of resumed names, as executors do every few seconds. Time advances first, because the
     * function skips events that were just paused.
     */
    void dispatchResumed() throws SQLException {
        world.advanceTime(Duration.ofSeconds(3));
        world.database()
                .queryAndCommit(
                        world.now(),
                        "SELECT tailrace.wake_held(1000), tailrace.wake_held(?, 1000)",
                        SimulatedRouter.SUBSCRIPTION);
        world.captureWal();
    }

    void resume(String key) throws SQLException {
        resumeName("run-" + key);
    }

    void resumeAll() throws SQLException {
        pauseEvents(false);
        for (String name : List.copyOf(paused)) {
            resumeName(name);
        }
    }

    private void resumeName(String name) throws SQLException {
        if (paused.remove(name)) {
            world.database().queryAndCommit(world.now(), "SELECT tailrace.resume_commands(?)", name);
            world.database().queryAndCommit(world.now(), "SELECT tailrace.wake_held(1000)");
            world.captureWal();
        }
    }

    boolean isPaused(String name) {
        return paused.contains(name) || (areEventsPaused && name.startsWith(SimulatedChannel.SUBSCRIBED_TOPIC + "."));
    }

    /** Whether a dead letter with this name stops its key. */
    boolean stopsKey(String name) {
        return name.startsWith("run-h") || name.endsWith(SimulatedRawRecords.STOPS_KEY_SUFFIX);
    }

    /** Finds a row by its name. {@code #2} names the second oldest of those that are unfinished now. */
    @Nullable
    ModelRow find(String name) {
        if (!name.startsWith("#")) {
            return rows.containsKey(name) ? row(rows.get(name).id) : null;
        }
        return rows.values().stream()
                .filter(row -> row.hasHandler() && row.effects == 0 && !row.cancelled && !DedupModel.owns(row))
                .filter(row -> !row.isCancelRequested)
                .skip(Integer.parseInt(name.substring(1)) - 1)
                .map(row -> row(row.id))
                .findFirst()
                .orElse(null);
    }

    ModelRow row(UUID id) {
        return Objects.requireNonNull(byId.get(id), () -> "Unknown row " + id);
    }

    ModelRow row(TopicRecord record) {
        return row(UUID.fromString(record.headers().text(HeaderName.CE_ID).orElseThrow()));
    }

    Collection<ModelRow> rows() {
        return rows.values();
    }

    /** Removes all other rows from the model, because a failover has lost them. */
    void keepOnly(Set<ModelRow> surviving) {
        rows.values().removeIf(row -> !surviving.contains(row));
        rows.values().stream().filter(row -> !row.isEvent()).forEach(row -> byId.put(row.id, row));
    }

    private String runAt(Duration delay) {
        return delay.compareTo(FOREVER) >= 0
                ? "infinity"
                : world.now().plus(delay).toString();
    }
}
