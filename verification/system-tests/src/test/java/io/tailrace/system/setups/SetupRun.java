package io.tailrace.system.setups;

import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.tools.AclCommand;
import org.apache.kafka.tools.TopicCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Runs the workload on one server setup and formats the result as a table row. */
final class SetupRun {

    private static final String ROW_FORMAT = "%-9s %-10s %-8s %4s %7s %7s %12s  %-7s  %s";
    static final String HEADER = ROW_FORMAT.formatted(
            "setup", "PostgreSQL", "Kafka", "rows", "missing", "doubled", "out of order", "result", "traits");

    private final ServerSetup setup;
    private final List<String> problems = new ArrayList<>();
    private String postgres = "-";
    private String kafka = "-";
    private String result = "FAILED";
    private @Nullable Findings findings;

    SetupRun(ServerSetup setup) {
        this.setup = setup;
    }

    void run(Path logs, Path data) {
        try (ExternalPrograms programs = new ExternalPrograms(logs)) {
            List<String> jars = programs.resolveJars(setup);
            if (setup.has(SetupTrait.TLS)) {
                SetupCredentials.writeCertificates(programs);
            }
            try (SetupDatabase database = new SetupDatabase(setup, programs, jars)) {
                SetupBroker broker = new SetupBroker(setup, programs);
                try (SetupInstallation parts = new SetupInstallation(setup, database, broker, data)) {
                    database.prepare(parts.runStep("Roles"));
                    postgres = database.execute("SHOW server_version").get(0);
                    // No broker runs yet, and printing needs none.
                    String acls = parts.runStep("Kafka");
                    broker.start(jars, data.resolve("kafka"));
                    kafka = broker.version();
                    broker.runScript(acls, "kafka-acls.sh", AclCommand::main);
                    if (setup.has(SetupTrait.PRECREATED_TOPICS)) {
                        broker.runScript(parts.runStep("Creating topics"), "kafka-topics.sh", TopicCommand::main);
                    }
                    runWorkload(new SetupWorkload(database, broker, parts), parts);
                    if (setup.has(SetupTrait.TLS) && problems.isEmpty()) {
                        broker.runScript(parts.runStep("Growing and moving"), "kafka-acls.sh", AclCommand::main);
                        parts.runCli(RightsPage.OWNER, "topics grow --to 4");
                    }
                }
                if (setup.has(SetupTrait.TLS)) {
                    new ProductionPage(programs, database, broker).follow();
                }
            }
        } catch (ExternalPrograms.MissingProgramException missing) {
            result = "not run";
            problems.add("not run. " + missing.getMessage());
        } catch (Exception | AssertionError failure) {
            recordFailure(failure);
        }
        if (problems.isEmpty()) {
            result = "green";
        }
    }

    List<String> problems() {
        return problems;
    }

    String formatRow() {
        String traits = setup.traits().stream().map(trait -> trait.label).collect(Collectors.joining("; "));
        return findings == null
                ? ROW_FORMAT.formatted(setup.name(), postgres, kafka, "-", "-", "-", "-", result, traits)
                : ROW_FORMAT.formatted(
                        setup.name(),
                        postgres,
                        kafka,
                        findings.rows(),
                        findings.missing().size(),
                        findings.surplus(),
                        findings.outOfOrder().size(),
                        result,
                        traits);
    }

    private void runWorkload(SetupWorkload workload, SetupInstallation parts) throws Exception {
        try {
            workload.run(setup);
        } catch (Exception | AssertionError failure) {
            recordFailure(failure);
            problems.add("health of the parts: " + parts.health());
        }
        parts.close();
        problems.addAll(workload.denials());
        findings = workload.compareDeliveries();
        if (!findings.isClean()) {
            problems.add(findings.toString());
        }
    }

    private void recordFailure(Throwable failure) {
        LoggerFactory.getLogger(SetupRun.class).error("Setup {} failed", setup.name(), failure);
        problems.add(failure.toString());
    }
}
