package io.tailrace.system.simulation;

import io.tailrace.contract.name.Namespace;
import io.tailrace.schema.Ownership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs simulation scenarios on a dedicated database and shrinks those that fail. Not thread-safe. */
final class Player implements AutoCloseable {

    private final World.Sessions sessions;
    private final List<Connection> connections = new ArrayList<>();
    private final Path directory;

    /** The database must be empty. */
    Player(String url, String name) throws SQLException, IOException {
        Ownership owner = Ownership.of(new Namespace("shop"), name);
        try (Connection connection = DriverManager.getConnection(url)) {
            Database.prepare(connection, owner);
        }
        this.sessions = new World.Sessions(session(url), session(url), session(url), owner);
        this.directory = Files.createTempDirectory("tailrace-simulation-");
    }

    private Database session(String url) throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        connections.add(connection);
        return new Database(connection);
    }

    /** Runs a scenario and returns the first violation, or null if there is none. */
    @Nullable
    Violation play(History history) throws SQLException {
        try (World world = new World(history, sessions, directory)) {
            for (Step step : history.steps()) {
                step.in(world);
            }
            new Healing(world).heal();
            return null;
        } catch (Violation broken) {
            return broken;
        }
    }

    /** Removes steps in ever smaller chunks, as long as the same guarantee is still violated. */
    History shortest(History failing, Violation.Promise promise) throws SQLException {
        History shortest = failing;
        for (int size = Math.max(1, failing.steps().size() / 2); size > 0; ) {
            boolean isShorter = false;
            for (int from = 0; from < shortest.steps().size(); ) {
                List<Step> fewer = new ArrayList<>(shortest.steps());
                fewer.subList(from, Math.min(from + size, fewer.size())).clear();
                Violation broken = play(shortest.with(fewer));
                if (broken != null && broken.promise() == promise) {
                    shortest = shortest.with(fewer);
                    isShorter = true;
                } else {
                    from += size;
                }
            }
            size = isShorter ? Math.min(size, Math.max(1, shortest.steps().size() / 2)) : size / 2;
        }
        return shortest;
    }

    @Override
    public void close() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
    }
}
