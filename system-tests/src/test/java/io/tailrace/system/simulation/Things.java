package io.tailrace.system.simulation;

import io.tailrace.system.simulation.Step.Change.Moment;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Simulates entities that the application updates and a deduplicated command copies, to check that no update is missed.
 *
 * <p>One pending command covers many updates, so it is scheduled with a {@code dedup_key} and {@code ignore}. Whatever
 * the call returns, the last update must eventually be copied.
 */
final class Things {

    private static final String SCHEDULE = """
            SELECT outcome FROM tailrace.schedule_command(command_name => 'copy', dedup_key => ?, on_duplicate => 'ignore',
                ordering_key => ?, id => ?)""";

    private static final String KEY = "thing-";

    /** The committed versions of the entities and of their copies. */
    record State(Map<String, Integer> versions, Map<String, Integer> copied) {}

    private final World world;
    private final Database other;
    private final Map<String, Integer> versions = new HashMap<>();
    private final Map<String, Integer> read = new HashMap<>();
    private final Map<String, Integer> copied = new HashMap<>();
    private boolean isCalling;
    private final Set<String> changeDuringRun = new HashSet<>();
    private final List<String> again = new ArrayList<>();
    private int scheduled;
    private int calls;

    Things(World world, Database other) {
        this.world = world;
        this.other = other;
    }

    void change(String thing, Moment commits) throws SQLException {
        if (commits == Moment.DURING_RUN) {
            changeDuringRun.add(thing);
            return;
        }
        UUID id = Row.idOf("call-" + ++calls);
        String outcome = other.askOnly(world.now(), SCHEDULE, thing, KEY + thing, id);
        other.tellTime();
        if ("SCHEDULED".equals(outcome)) {
            world.application().add("copy-" + ++scheduled, id, KEY + thing, "").moved = true;
        }
        if (commits == Moment.LATER) {
            isCalling = true;
            world.settle();
            isCalling = false;
        }
        if ("RUNNING".equals(outcome)) {
            // The application must retry: the running command may have read the entity before this update.
            other.at(world.now()).rollback();
            again.add(thing);
            return;
        }
        other.at(world.now()).commit();
        versions.merge(thing, 1, Integer::sum);
        world.logged();
    }

    /** Retries the updates that found their command running. */
    void retry() throws SQLException {
        List<String> now = isCalling ? List.of() : List.copyOf(again);
        again.removeAll(now);
        for (String thing : now) {
            change(thing, Moment.AT_ONCE);
        }
    }

    /** Records the version that a running copy command reads. Ignores other rows. */
    void ran(Row row) throws SQLException {
        if (row.key.startsWith(KEY)) {
            String thing = row.key.substring(KEY.length());
            read.put(thing, versions.getOrDefault(thing, 0));
            if (!isCalling && changeDuringRun.remove(thing)) {
                change(thing, Moment.AT_ONCE);
            }
        }
    }

    /** Records that a copy command has committed. Ignores other rows. */
    void done(Row row) {
        if (row.key.startsWith(KEY)) {
            String thing = row.key.substring(KEY.length());
            copied.put(thing, read.getOrDefault(thing, 0));
        }
    }

    State state() {
        return new State(Map.copyOf(versions), Map.copyOf(copied));
    }

    void goBack(State known) {
        versions.clear();
        versions.putAll(known.versions());
        copied.clear();
        copied.putAll(known.copied());
    }

    /** Describes the entities whose last update was not copied. */
    List<String> outdated() {
        return versions.entrySet().stream()
                .filter(each -> !each.getValue().equals(copied.getOrDefault(each.getKey(), 0)))
                .map(each -> "%s is at version %d, its copy at %d"
                        .formatted(each.getKey(), each.getValue(), copied.getOrDefault(each.getKey(), 0)))
                .toList();
    }
}
