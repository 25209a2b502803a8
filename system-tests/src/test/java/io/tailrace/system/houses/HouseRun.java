package io.tailrace.system.houses;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Runs the workload on one server setup and formats the result as a table row. */
final class HouseRun {

    private static final String ROW = "%-9s %-10s %-8s %4s %7s %7s %12s  %-7s  %s";
    static final String HEADER = ROW.formatted(
            "house", "PostgreSQL", "Kafka", "rows", "missing", "doubled", "out of order", "result", "traits");

    private final House house;
    private final List<String> problems = new ArrayList<>();
    private String postgres = "-";
    private String kafka = "-";
    private String result = "FAILED";
    private @Nullable Tally tally;

    HouseRun(House house) {
        this.house = house;
    }

    void run(Path logs, Path data) {
        try (Programs programs = new Programs(logs)) {
            List<String> jars = programs.jars(house);
            if (house.has(Trait.TLS)) {
                Credentials.writeCertificates(programs);
            }
            try (Database database = new Database(house, programs, jars)) {
                database.prepare();
                postgres = database.execute("SHOW server_version").get(0);
                Broker broker = new Broker(house, programs);
                broker.start(jars, data.resolve("kafka"));
                kafka = broker.version();
                try (Deployment parts = new Deployment(house, programs, database, broker, data.resolve("state"))) {
                    work(new Workload(database, broker, parts), parts);
                }
            }
        } catch (Programs.Missing missing) {
            result = "not run";
            problems.add("not run. " + missing.getMessage());
        } catch (Exception | AssertionError failure) {
            failed(failure);
        }
        if (problems.isEmpty()) {
            result = "green";
        }
    }

    List<String> problems() {
        return problems;
    }

    String row() {
        String traits = house.traits().stream().map(trait -> trait.label).collect(Collectors.joining("; "));
        return tally == null
                ? ROW.formatted(house.name(), postgres, kafka, "-", "-", "-", "-", result, traits)
                : ROW.formatted(
                        house.name(),
                        postgres,
                        kafka,
                        tally.rows(),
                        tally.missing(),
                        tally.doubled(),
                        tally.outOfOrder(),
                        result,
                        traits);
    }

    private void work(Workload workload, Deployment parts) throws Exception {
        try {
            workload.run(house);
        } catch (Exception | AssertionError failure) {
            failed(failure);
            problems.add("health of the parts: " + parts.health());
        }
        parts.close();
        problems.addAll(workload.denials());
        tally = workload.tally();
        if (!tally.isClean()) {
            problems.add(tally.toString());
        }
    }

    private void failed(Throwable failure) {
        LoggerFactory.getLogger(HouseRun.class).error("Setup {} failed", house.name(), failure);
        problems.add(failure.toString());
    }
}
