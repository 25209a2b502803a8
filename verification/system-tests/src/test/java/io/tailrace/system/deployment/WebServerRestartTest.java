package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.LocalPorts;
import io.tailrace.system.deployment.WebServer.Note;
import io.tailrace.system.deployment.WebServer.Program;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Restarts a real web server behind nginx while it runs a webhook's jobs. Each test has a webhook of its own, called its
 * site. A site whose name ends in {@code -long} has the manual's settings for long jobs, and the others have the defaults.
 */
@RealParts
@Tag("long")
class WebServerRestartTest {

    /** Longer than the time limit of the defaults, and much shorter than that of long jobs. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final List<String> SITES =
            List.of("stopped", "stopped-long", "drained-long", "killed", "killed-long", "outlasting-long");

    /** Too few for the circuit breaker to open before each has been tried twice. */
    private static final int BACKLOG_KEYS = 8;

    private static final Map<String, Integer> PORTS = new HashMap<>();

    private static TestApplication app;
    private static TestPipeline pipeline;

    private final Map<String, List<String>> jobsByKey = new HashMap<>();
    private String site = "";

    @TempDir
    Path folder;

    @BeforeAll
    static void start(Stack stack) throws SQLException {
        WebServer.assumeInstalled();
        SITES.forEach(site -> PORTS.put(site, LocalPorts.findFree()));
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(stack, WebServerRestartTest::withSites);
    }

    private static PipelineSettings withSites(PipelineSettings settings) {
        Map<String, Object> webhooks = new HashMap<>();
        Map<String, Object> limits = new HashMap<>();
        PORTS.forEach((site, port) -> {
            Map<String, String> webhook =
                    new HashMap<>(Map.of("url", "http://127.0.0.1:" + port, "allow-private", "true"));
            if (site.endsWith("-long")) {
                webhook.put("timeout", "10m");
                limits.put(site, Map.of("commands", List.of(site + ".*"), "max-running", "2"));
            }
            webhooks.put(site + ".*", webhook);
        });
        return settings.without("executor.workers")
                .with("topics.partitions", "1")
                // The job behind one that has timed out shows when its key is free again.
                .with("executor.on-dead-letter", "continue")
                .section("executor", Map.of("webhooks", webhooks))
                .section("limits", limits);
    }

    @AfterAll
    static void stop() {
        if (pipeline != null) {
            pipeline.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"stopped, NODE", "stopped-long, NODE", "drained-long, GUNICORN"})
    void aGracefulRestartUsesNoAttempt(String name, Program program) throws Exception {
        try (WebServer server = open(name, program)) {
            startLongJobs(server, 1);
            server.beginGracefulStop();
            addBacklog();
            awaitThat(
                    "a job is sent to the stopping server",
                    () -> count("ordering_key LIKE '%backlog%' AND (claim_token IS NOT NULL OR turn > 0)") > 0);
            server.releaseLongJobs();
            server.awaitExit();
            startAfterARetry(server);

            awaitJobsOfOtherKeys();
            assertThat(count("attempts > 0"))
                    .as("jobs that have used an attempt")
                    .isZero();
            if (program == Program.GUNICORN) {
                endWaits(1, "HTTP 502");
            }
            awaitAllInOrder(server);
            assertThat(count("attempts > 0"))
                    .as("jobs that have used an attempt")
                    .isZero();
            assertThat(noted(server, "start")).doesNotHaveDuplicates();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"killed", "killed-long"})
    void afterAKillOnlyTheKeysOfTheKilledJobsWait(String name) throws Exception {
        try (WebServer server = open(name, Program.NODE)) {
            startLongJobs(server, 2);
            server.kill();
            addBacklog();
            server.releaseLongJobs();
            startAfterARetry(server);

            awaitJobsOfOtherKeys();
            // With the defaults, the waits end by themselves.
            if (name.endsWith("-long")) {
                assertThat(count("status = 'PENDING'"))
                        .as("the killed jobs, and those behind them")
                        .isEqualTo(4);
                endWaits(2, "HTTP 502");
            }
            awaitAllInOrder(server);
        }
    }

    @Test
    void aJobThatOutlastsItsProxyCountsAgainstItsLimitUntilItsLeaseIsEnded() throws Exception {
        site = "outlasting-long";
        try (WebServer server = new WebServer(folder, Program.NODE, port(), Duration.ofSeconds(6))) {
            startLongJobs(server, 2);
            awaitThat("nginx gives up", () -> server.answered(504).size() == 2);
            addBacklog();
            awaitThat("the backlog waits for the limit", () -> count("starts_with(hold, 'limit ')") > 0);
            server.releaseLongJobs();
            awaitThat("the jobs have ended", () -> noted(server, "end").size() >= 2);
            assertThat(noted(server, "start")).hasSize(2);

            endWaits(2, "HTTP 504");

            awaitThat("all jobs have ended", () -> count("status = 'PENDING'") == 0);
            assertThat(count("status = 'DEAD' AND last_error LIKE 'Timeout: % HTTP 504 after %'"))
                    .isEqualTo(2);
            assertThat(count("status <> 'COMPLETED'")).isEqualTo(2);
        }
    }

    private WebServer open(String name, Program program) throws IOException {
        site = name;
        return new WebServer(folder, program, port(), Duration.ofMinutes(name.endsWith("-long") ? 11 : 1));
    }

    private int port() {
        return Objects.requireNonNull(PORTS.get(site));
    }

    /** Returns when the jobs have run long enough for a failure to be late. Each has another job behind it. */
    private void startLongJobs(WebServer server, int count) throws SQLException {
        for (int i = 0; i < count; i++) {
            add("long", "long" + i);
            add("quick", "long" + i);
        }
        awaitThat("the long jobs run", () -> noted(server, "late").size() == count);
    }

    private void addBacklog() throws SQLException {
        for (int i = 0; i < 3 * BACKLOG_KEYS; i++) {
            add("quick", "backlog" + i % BACKLOG_KEYS);
        }
    }

    /** A job that uses an attempt dies. */
    private void add(String job, String key) throws SQLException {
        String id = UUID.randomUUID().toString();
        pipeline.stack().execute("""
                INSERT INTO tailrace.internal_command (id, command_name, ordering_key, max_attempts)
                VALUES ('%1$s', '%2$s.%3$s', '%2$s-%4$s', 1)""".formatted(id, site, job, key));
        jobsByKey.computeIfAbsent(site + "-" + key, _ -> new ArrayList<>()).add(id);
    }

    /** Keeps the server down until one of the jobs that it has refused has been refused again. */
    private static void startAfterARetry(WebServer server) throws IOException {
        awaitThat("a job is refused twice", () -> {
            List<String> refused = server.answered(502);
            return Set.copyOf(refused).size() < refused.size();
        });
        server.start();
    }

    private void awaitJobsOfOtherKeys() {
        awaitThat("the jobs of the other keys have ended", () -> count("""
                        status = 'PENDING' AND ordering_key NOT IN (SELECT ordering_key FROM tailrace.internal_command
                            WHERE claimed_until > now() AND last_error LIKE '% after % s%')""") == 0);
    }

    /** Does what an operator does: looks at the status, and ends the leases of the rows that it lists. */
    private void endWaits(int expected, String answer) throws SQLException {
        List<String> ids = List.of(app.queryString(
                        "SELECT string_agg(id::text, ' ') FROM tailrace.internal_command WHERE claimed_until > now() AND "
                                + ofSite())
                .split(" ", -1));
        assertThat(ids).hasSize(expected);
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(5))
                .untilAsserted(
                        () -> assertThat(pipeline.run("status")).contains(ids).contains(answer, "tailrace end-lease"));
        assertThat(pipeline.run("trace " + ids.get(0))).contains("its answer was lost", "tailrace end-lease");
        pipeline.run("end-lease " + String.join(" ", ids));
    }

    private void awaitAllInOrder(WebServer server) throws IOException, SQLException {
        awaitThat("all jobs have ended", () -> count("status = 'PENDING'") == 0);
        assertThat(count("status <> 'COMPLETED'")).as("jobs that have died").isZero();
        Set<String> running = new HashSet<>();
        Map<String, List<String>> ended = new HashMap<>();
        for (Note note : server.notes()) {
            switch (note.what()) {
                case "start" ->
                    assertThat(running.add(note.key()))
                            .as("%s runs alone in its key", note)
                            .isTrue();
                case "end" -> {
                    running.remove(note.key());
                    ended.computeIfAbsent(note.key(), _ -> new ArrayList<>()).add(note.id());
                }
                case "killed" -> running.clear();
                default -> {}
            }
        }
        assertThat(ended).isEqualTo(jobsByKey);
    }

    private static List<String> noted(WebServer server, String what) throws IOException {
        return server.notes().stream()
                .filter(note -> note.what().equals(what))
                .map(Note::id)
                .toList();
    }

    private long count(String condition) throws SQLException {
        return app.queryLong(
                "SELECT count(*) FROM tailrace.internal_command WHERE %s AND (%s)".formatted(ofSite(), condition));
    }

    private String ofSite() {
        return "starts_with(command_name, '" + site + ".')";
    }

    private static void awaitThat(String what, Callable<Boolean> condition) {
        await(what).atMost(TIMEOUT).pollInterval(Duration.ofMillis(250)).until(condition);
    }
}
