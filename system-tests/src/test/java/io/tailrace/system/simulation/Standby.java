package io.tailrace.system.simulation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Simulates a failover to a PostgreSQL standby that lacks the latest commits. The slot is synchronized, so the standby
 * has everything that the engine has published. The model is rolled back together with the tables.
 */
final class Standby {

    private static final String COPY = """
            SELECT json_build_array((SELECT coalesce(json_agg(c), '[]') FROM tailrace.internal_command c),
                (SELECT coalesce(json_agg(d), '[]') FROM tailrace.delivery d))""";

    private static final String TAKE_OVER = """
            DELETE FROM tailrace.internal_command;
            DELETE FROM tailrace.delivery;
            INSERT INTO tailrace.internal_command SELECT * FROM json_populate_recordset(NULL::tailrace.internal_command, ?::json -> 0);
            INSERT INTO tailrace.delivery SELECT * FROM json_populate_recordset(NULL::tailrace.delivery, ?::json -> 1);
            DELETE FROM sim.log""";

    private record Known(int effects, int failures, boolean cancelled) {}

    private record Commit(int logged, String table, Map<Row, Known> rows, List<Row> done, Things.State things) {}

    private final World world;
    private long failovers;
    private final List<Commit> commits = new ArrayList<>();

    /** @param failovers number of failovers in the scenario; no snapshots are taken after the last one */
    Standby(World world, long failovers) {
        this.world = world;
        this.failovers = failovers;
    }

    void follow() throws SQLException {
        if (failovers > 0) {
            Map<Row, Known> rows = new HashMap<>();
            world.application()
                    .rows()
                    .forEach(row -> rows.put(row, new Known(row.effects, row.failures, row.cancelled)));
            String table = String.valueOf(world.observer().read(COPY));
            commits.add(new Commit(
                    world.engine().written(),
                    table,
                    rows,
                    List.copyOf(world.check().done()),
                    world.things().state()));
        }
    }

    /**
     * Ensures that no failover loses the next commit. Tailrace cannot repeat an event whose completion is lost, because
     * its offset is committed.
     */
    void catchUp() {
        commits.clear();
    }

    void takeOver(int lostCommits) throws SQLException {
        failovers--;
        int at = commits.size() - 1;
        for (int lost = 0;
                lost < lostCommits
                        && at > 0
                        && commits.get(at - 1).logged() >= world.engine().published();
                lost++) {
            at--;
        }
        if (at < 0) {
            return;
        }
        Commit last = commits.get(at);
        commits.subList(at + 1, commits.size()).clear();
        world.database().ask(world.now(), TAKE_OVER, last.table(), last.table());
        world.engine().lose(last.logged());
        world.check().goBack(last.done());
        world.things().goBack(last.things());
        world.application().keepOnly(last.rows().keySet());
        last.rows().forEach((row, known) -> {
            if (row.isExecuted()) {
                row.effects = known.effects();
                row.cancelled = known.cancelled();
                row.failures = known.failures();
                row.moved = true;
            }
        });
        world.application().wakeHeld();
    }
}
