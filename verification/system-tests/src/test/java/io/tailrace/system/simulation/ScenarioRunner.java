package io.tailrace.system.simulation;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.name.Namespace;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.schema.Ownership;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Runs simulation scenarios on a dedicated database and shrinks those that fail. Not thread-safe. */
final class ScenarioRunner implements AutoCloseable {

    private final SimulatedSessions sessions;
    private final List<Connection> connections = new ArrayList<>();
    private final Path directory;

    /** The database must be empty. */
    ScenarioRunner(Stack stack) throws SQLException, IOException {
        String url = stack.jdbcUrl();
        ConfigTree file = new ConfigTree(stack.postgres().port(), stack.database(), "unused.invalid:9092")
                .set("source.sslmode", "disable")
                .set("limits.all", Map.of("commands", List.of("*"), "max-running", 1));
        Ownership owner = Ownership.of(new Namespace("shop"), stack.database());
        try (Connection connection = DriverManager.getConnection(url)) {
            SimulatedDatabase.prepare(connection, owner);
        }
        this.sessions = new SimulatedSessions(
                openSession(url),
                openSession(url),
                openSession(url),
                openSession(url),
                owner,
                ConfigReader.readOrThrow(file.root()));
        this.directory = Files.createTempDirectory("tailrace-simulation-");
    }

    private SimulatedDatabase openSession(String url) throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        connections.add(connection);
        return new SimulatedDatabase(connection);
    }

    /** Runs a scenario and returns the first violation, or null if there is none. */
    @Nullable
    GuaranteeViolation run(SimulationScenario scenario) throws SQLException {
        try (SimulatedPipeline world = new SimulatedPipeline(scenario, sessions, directory)) {
            for (SimulationStep step : scenario.steps()) {
                step.apply(world);
            }
            new ScenarioFinisher(world, scenario).finish();
            return null;
        } catch (GuaranteeViolation violation) {
            return violation;
        }
    }

    /** Removes steps in ever smaller chunks, as long as the same guarantee is still violated. */
    SimulationScenario shrink(SimulationScenario failing, GuaranteeViolation.Guarantee guarantee) throws SQLException {
        SimulationScenario shortest = failing;
        for (int size = Math.max(1, failing.steps().size() / 2); size > 0; ) {
            boolean isShorter = false;
            for (int from = 0; from < shortest.steps().size(); ) {
                List<SimulationStep> fewer = new ArrayList<>(shortest.steps());
                fewer.subList(from, Math.min(from + size, fewer.size())).clear();
                GuaranteeViolation violation = run(new SimulationScenario(fewer));
                if (violation != null && violation.guarantee() == guarantee) {
                    shortest = new SimulationScenario(fewer);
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
        TestPipeline.deleteRecursively(directory);
    }
}
