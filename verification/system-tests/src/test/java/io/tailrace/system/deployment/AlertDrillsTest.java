package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.RepositoryFiles;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Causes faults under load, waits for their alerts in a real Prometheus, types what the runbooks say, waits for the
 * alerts to end, and counts the rows. All drills share one installation.
 */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // by start()
@Tag("servers")
class AlertDrillsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Pattern LEGEND_LABEL = Pattern.compile("\\{\\{(\\w+)}}");

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private DrillInstallation installation;
    private PrometheusServer prometheus;
    private SqlRunner database;
    private RunbookShell shell;

    private interface Fault {
        void cause(DrillWorkload workload) throws Exception;
    }

    private interface Remedy {
        /** @param findings the output of the commands under the page's heading "Look" */
        void apply(String findings) throws Exception;
    }

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        PrometheusServer.assumeInstalled("prometheus");
        installation = new DrillInstallation(directory, opened);
        prometheus = installation.prometheus;
        database = installation.database;
        shell = new RunbookShell(installation);
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    @Test
    @Order(1)
    void healthyInstallationFillsEveryPanelAndFiresNoAlert() throws Exception {
        List<JsonNode> queries = RepositoryFiles.json("deploy/dashboard.json").findParents("expr");
        assertThat(queries).isNotEmpty();
        try (DrillWorkload workload = new DrillWorkload(installation, "sales")) {
            for (JsonNode query : queries) {
                eventually("dashboard").untilAsserted(() -> assertHasSeries(query));
            }
            eventually("no alert")
                    .untilAsserted(() -> assertThat(prometheus.firing()).isEmpty());
            report("none", queries.size() + " dashboard queries have series, no alert fires", workload.finish());
        }
    }

    @Test
    void keysStopped() throws Exception {
        String alert = "TailraceKeysStopped";
        Fault fault = workload -> {
            shell.set("KEY", workload.key(0));
            database.execute("DELETE FROM app.switch WHERE name = '" + workload.key(0) + "'");
        };
        drill("keys stopped", alert, "sales", fault, findings -> {
            String key = find("switch (\\S+) is off", findings);
            database.execute("INSERT INTO app.switch VALUES ('" + key + "')");
            shell.follow(alert, "Fix");
        });
    }

    @Test
    void serverReadOnly() throws Exception {
        String alert = "TailraceDatabaseUnusable";
        Fault fault =
                _ -> database.execute("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()");
        drill("server read-only", alert, "sales", fault, findings -> {
            assertThat(findings).contains("executor waiting", "read-only", "f|on|configuration file");
            shell.follow(alert, "The server is read-only");
        });
    }

    @Test
    void databaseReadOnly() throws Exception {
        String alert = "TailraceDatabaseUnusable";
        Fault fault = _ -> database.execute(
                "ALTER DATABASE shop SET default_transaction_read_only = on",
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'tailrace%executor%'");
        drill("database read-only", alert, "sales", fault, findings -> {
            assertThat(findings).contains("executor waiting", "f|on|database");
            shell.set("DATABASE", "shop");
            shell.follow(alert, "The database is read-only");
        });
    }

    @Test
    void destinationMissing() throws Exception {
        String alert = "TailraceDestinationDown";
        drill("destination missing", alert, "billing", _ -> {}, findings -> {
            assertThat(findings).contains("shop.events.billing is MISSING");
            shell.type(find("(kafka-topics.sh .*)", findings));
        });
    }

    @Test
    void handlersFailing() throws Exception {
        String alert = "TailraceHandlersFailing";
        Fault fault = _ -> database.execute("DELETE FROM app.switch WHERE name = 'bank'");
        drill("handlers failing", alert, "sales", fault, findings -> {
            assertThat(findings).contains("switch bank is off");
            shell.follow(alert, "Pause the name");
            eventually("the end of the failures")
                    .until(() -> !prometheus.firing().contains(alert));
            database.execute("INSERT INTO app.switch VALUES ('bank')");
            shell.follow(alert, "Resume and replay");
        });
    }

    @Test
    void routerBehind() throws Exception {
        Fault fault = _ -> installation
                .admin
                .deleteTopics(List.of("shop.events.dlq"))
                .all()
                .get();
        shell.expectExitCode("tailrace status", 1);
        drill("router behind", "TailraceRouterBacklog", "sales", fault, findings -> {
            assertThat(findings).contains("router waiting", "topic shop.events.dlq is missing");
            String suspension = shell.follow(awaitAlert("TailraceRoutingSuspended"), "Look");
            shell.type(find("(kafka-topics.sh .*)", suspension));
            shell.follow(awaitAlert("TailraceTopicLost"), "Fix");
        });
    }

    @Test
    void engineWithoutProgress() throws Exception {
        String alert = "TailraceEngineStalled";
        Fault fault = _ -> database.execute(
                "SELECT pg_create_physical_replication_slot('standby', true)",
                "ALTER SYSTEM SET synchronized_standby_slots = 'standby'",
                "SELECT pg_reload_conf()");
        drill("engine without progress", alert, "sales", fault, findings -> {
            assertThat(findings).contains("WaitForStandbyConfirmation", "standby|physical|f|");
            shell.follow(alert, "A standby database is down");
            database.execute("SELECT pg_drop_replication_slot('standby')");
        });
    }

    @Test
    void slotInDanger() throws Exception {
        String alert = "TailraceSlotAtRisk";
        String retained = "SELECT max(pg_current_wal_lsn() - restart_lsn) FROM pg_replication_slots";
        try (Connection forgotten = database.connect()) {
            Fault fault = _ -> {
                forgotten.setAutoCommit(false);
                SqlRunner.execute(forgotten, "SET application_name = 'forgotten'");
                SqlRunner.execute(forgotten, "INSERT INTO app.switch VALUES ('forgotten')");
                // Each switch uses a segment of 16 MB. The slot stays below its limit of 1 GB.
                eventually(alert).pollInterval(Duration.ofSeconds(1)).until(() -> {
                    if (database.number(retained) < 900_000_000) {
                        database.execute("SELECT pg_switch_wal()");
                    }
                    return prometheus.firing().contains(alert);
                });
            };
            drill("slot in danger", alert, "sales", fault, findings -> {
                shell.set("SIZE", "50GB");
                shell.follow(alert, "Raise the limit");
                shell.set("PID", find("(\\d+)\\|shop\\|forgotten", findings));
                shell.follow(alert, "End an old transaction");
                eventually("a small slot").until(() -> database.number(retained) < 50_000_000);
            });
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void brokerDiskFull() throws Exception {
        String alert = "TailraceRoutingSuspended";
        installation.moveBrokerToSmallDisk();
        Fault fault = _ -> {
            assertThatIOException()
                    .isThrownBy(() -> Files.write(installation.brokerData.resolve("ballast"), new byte[64 << 20]));
            assertThat(installation.broker.process().awaitExit(TIMEOUT)).isNotZero();
        };
        drill("disk full at the broker", alert, "sales", fault, findings -> {
            assertThat(findings).contains("router waiting Kafka does not answer");
            assertThat(installation.broker.process().output())
                    .anyMatch(line -> line.contains("No space left on device"));
            awaitAlert("TailraceExecutorNotConsuming");
            installation.enlargeBrokerDisk();
            shell.set("LOG_DIR", installation.brokerData.toString());
            shell.follow(alert, "A broker's disk is full");
        });
    }

    private void drill(String name, String alert, String context, Fault fault, Remedy remedy) throws Exception {
        awaitNoCriticalAlert();
        Set<String> others = new TreeSet<>();
        try (DrillWorkload workload = new DrillWorkload(installation, context)) {
            List<String> before = prometheus.firing();
            fault.cause(workload);
            String findings = shell.follow(awaitAlert(alert), "Look");
            others.addAll(prometheus.firing());
            others.removeAll(before);
            others.remove(alert);
            remedy.apply(findings);
            awaitNoCriticalAlert();
            report(
                    name,
                    alert + " fired and ended" + (others.isEmpty() ? "" : ", beside " + others),
                    workload.finish());
        }
    }

    /** Gives the shell the alert's labels as variables, as the pages ask. Returns the alert's name. */
    private String awaitAlert(String alert) {
        String query = "ALERTS{alertstate=\"firing\", alertname=\"" + alert + "\"}";
        JsonNode firing = eventually(alert).until(() -> prometheus.query(query), series -> !series.isEmpty());
        firing.at("/0/metric")
                .properties()
                .forEach(label -> shell.set(
                        label.getKey().toUpperCase(Locale.ROOT),
                        label.getValue().asText()));
        return alert;
    }

    /** Includes pending alerts. A warning such as that of a new dead letter outlasts its cause by design. */
    private void awaitNoCriticalAlert() {
        eventually("no critical alert")
                .untilAsserted(() -> assertThat(prometheus.query("ALERTS{severity=\"critical\"}"))
                        .isEmpty());
    }

    /** Requires a number, and every label that the legend shows. */
    private void assertHasSeries(JsonNode query) throws Exception {
        String expression =
                query.get("expr").asText().replace("$__rate_interval", "1m").replace("$namespace", ".*");
        List<String> labels = LEGEND_LABEL
                .matcher(query.path("legendFormat").asText())
                .results()
                .map(label -> label.group(1))
                .toList();
        assertThat(prometheus.query(expression)).as(expression).isNotEmpty().allSatisfy(series -> {
            assertThat(series.at("/value/1").asText()).isNotEqualTo("NaN");
            assertThat(labels).allMatch(series.path("metric")::has);
        });
    }

    private static void report(String fault, String outcome, Findings found) {
        System.out.println("Fault " + fault + ": " + outcome + "; " + found.counts());
        found.assertClean();
    }

    private static String find(String pattern, String findings) {
        Matcher found = Pattern.compile(pattern).matcher(findings);
        assertThat(found.find()).as("%s in %s", pattern, findings).isTrue();
        return found.group(1);
    }

    private static ConditionFactory eventually(String what) {
        return await(what).atMost(TIMEOUT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(200));
    }
}
