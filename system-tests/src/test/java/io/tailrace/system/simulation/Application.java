package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.Sent;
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

/**
 * Simulates the application and its operators: performs their actions on the database and records the expected outcome
 * of each row.
 */
final class Application {

    private static final Duration FOR_EVER = Duration.ofDays(36_500);

    private static final String INSERT =
            "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, run_at, payload) VALUES (?, ?, ?, ?::timestamptz, ?::json)";

    private final World world;
    private final Map<String, Row> rows = new LinkedHashMap<>();
    private final Map<UUID, Row> byId = new HashMap<>();
    private final Set<String> paused = new HashSet<>();
    private boolean areEventsPaused;

    Application(World world) {
        this.world = world;
    }

    void insert(String name, String key, Duration after, String script) throws SQLException {
        insert(name, key, after, script, "{}");
    }

    void insertLarge(String name, String key, Duration after) throws SQLException {
        insert(name, key, after, "", Raw.LARGE);
    }

    private void insert(String name, String key, Duration after, String script, String payload) throws SQLException {
        Row row = add(name, Row.idOf(name), key, script);
        row.moved = !after.isZero();
        world.database().ask(world.now(), INSERT, row.id, "run-" + key, key, instant(after), payload);
        world.logged();
    }

    void publish(String name, String key, String topic, String script) throws SQLException {
        UUID id = Row.idOf(name);
        Row row = add(name, id, key, "");
        if (topic.equals(Channel.HANDLED)) {
            Row handler = new Row(name + "-handled", id, key, script);
            handler.topic = SimulatedRouter.SUBSCRIPTION;
            rows.put(handler.name, handler);
            row.handler = handler;
        }
        world.engine().commit(List.of(Raw.event(row, topic)));
        row.topic = topic;
        world.committed();
    }

    Row add(String name, UUID id, String key, String script) {
        Row row = new Row(name, id, key, script);
        rows.put(name, row);
        byId.put(id, row);
        return row;
    }

    void reschedule(String name, Duration after) throws SQLException {
        change(name, "SELECT tailrace.reschedule_command(?, ?::timestamptz)", instant(after));
    }

    void runNow(String name) throws SQLException {
        change(name, "SELECT tailrace.run_command_now(?)");
    }

    void requeue(String name) throws SQLException {
        if (change(name, "SELECT tailrace.requeue_command(?)")) {
            Objects.requireNonNull(rows.get(name)).failures = 0;
        }
    }

    void skip(String name) throws SQLException {
        change(name, "SELECT tailrace.skip_command(?)");
    }

    void cancel(String name) throws SQLException {
        if (change(name, "SELECT tailrace.cancel_command(?)")) {
            Objects.requireNonNull(rows.get(name)).cancelled = true;
        }
    }

    void replace(String name, String by) throws SQLException {
        Row row = rows.get(name);
        if (row != null && !row.isEvent()) {
            String id = world.database().ask(world.now(), "SELECT new_id FROM tailrace.replace_command(?)", row.id);
            if (id != null) {
                row.cancelled = true;
                add(by, UUID.fromString(id), row.key, "").moved = true;
            }
            world.logged();
        }
    }

    private boolean change(String name, String call, Object... more) throws SQLException {
        Row row = rows.get(name);
        if (row == null || row.isEvent()) {
            return false;
        }
        List<Object> arguments = new ArrayList<>(List.of(row.id));
        arguments.addAll(List.of(more));
        boolean isDone = "OK".equals(world.database().ask(world.now(), call, arguments.toArray()));
        row.moved |= isDone;
        world.logged();
        return isDone;
    }

    void pause(String key) throws SQLException {
        paused.add("run-" + key);
        world.database().ask(world.now(), "SELECT tailrace.pause_commands(?)", "run-" + key);
    }

    /** Pauses or resumes all events of the subscription. */
    void pauseEvents(boolean pauses) throws SQLException {
        if (pauses == areEventsPaused) {
            return;
        }
        areEventsPaused = pauses;
        String call = pauses ? "SELECT tailrace.pause_events(?)" : "SELECT tailrace.resume_events(?)";
        world.database().ask(world.now(), call, SimulatedRouter.SUBSCRIPTION);
        if (!pauses) {
            wakeHeld();
        }
    }

    /**
     * Dispatches the rows of resumed names, as executors do every few seconds. Time advances first, because the
     * function skips events that were just paused.
     */
    void wakeHeld() throws SQLException {
        world.pass(Duration.ofSeconds(3));
        world.database()
                .ask(
                        world.now(),
                        "SELECT tailrace.wake_held(1000), tailrace.wake_held(?, 1000)",
                        SimulatedRouter.SUBSCRIPTION);
        world.logged();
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
            world.database().ask(world.now(), "SELECT tailrace.resume_commands(?)", name);
            world.database().ask(world.now(), "SELECT tailrace.wake_held(1000)");
            world.logged();
        }
    }

    boolean isPaused(String name) {
        return paused.contains(name) || (areEventsPaused && name.startsWith(Channel.HANDLED + "."));
    }

    /** Whether a dead letter with this name stops its key. */
    boolean halts(String name) {
        return name.startsWith("run-h") || name.endsWith(Raw.HALTING);
    }

    Row row(UUID id) {
        return Objects.requireNonNull(byId.get(id), () -> "Unknown row " + id);
    }

    Row row(Sent sent) {
        return row(UUID.fromString(sent.headers().text(HeaderName.CE_ID).orElseThrow()));
    }

    Collection<Row> rows() {
        return rows.values();
    }

    /** Removes all other rows from the model, because a failover has lost them. */
    void keepOnly(Set<Row> known) {
        rows.values().removeIf(row -> !known.contains(row));
    }

    private String instant(Duration after) {
        return after.compareTo(FOR_EVER) >= 0
                ? "infinity"
                : world.now().plus(after).toString();
    }
}
