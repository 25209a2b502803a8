package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.BackgroundWriters;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.RepositoryFiles;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;

/** Runs the workloads of {@code deploy/kubernetes} as processes, and replaces their pods as Kubernetes does. */
@RealParts
class PodReplacementTest {

    /** As long as the startup probe waits, because several JVMs start at once, perhaps on a busy machine. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final long SEED = 20_260_101L;
    private static final int MILLIS_PER_ROW = 10;
    private static final int SLOW_KEYS = 8;

    @TempDir
    Path node;

    private Stack stack;
    private TestApplication app;
    private Map<String, Map<String, String>> files = Map.of();

    /** The current pods, oldest first. The workloads are in upgrade order. */
    private final Map<KubernetesWorkload, List<PodProcess>> current = new LinkedHashMap<>();

    private final List<PodProcess> started = new ArrayList<>();
    private final List<PodProcess> terminated = new ArrayList<>();
    private int polls;
    private int slowCommands;
    private int failingCommands;

    @RegisterExtension
    final TestExecutionExceptionHandler printPodLogs = (_, failure) -> {
        for (PodProcess pod : started) {
            System.out.println(pod.name() + ":\n" + pod.log());
        }
        throw failure;
    };

    @BeforeEach
    void migrate(Stack given) throws Exception {
        stack = given;
        app = TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        files = Map.of(
                "configMap", Map.of("tailrace.yml", configuration()),
                "secret",
                        Map.of(
                                "username",
                                "postgres",
                                "password",
                                stack.postgres().password()));
        PodProcess migration = new PodProcess(KubernetesWorkload.read("migrate"), "migrate", node, files);
        try {
            int exitCode = migration.awaitExit(TIMEOUT);
            assertThat(exitCode).as(migration.log()).isZero();
        } finally {
            migration.kill();
        }
    }

    private void install(ToIntFunction<KubernetesWorkload> replicas) throws IOException {
        for (String part : List.of("engine", "router", "executor")) {
            KubernetesWorkload workload = KubernetesWorkload.read(part);
            List<PodProcess> pods = new ArrayList<>();
            for (int ordinal = 0; ordinal < replicas.applyAsInt(workload); ordinal++) {
                pods.add(start(workload, ordinal));
            }
            current.put(workload, pods);
        }
        awaitReady(started);
    }

    @AfterEach
    void stop() {
        started.forEach(PodProcess::kill);
    }

    /** The short form. Engine and executor still overlap with their successors. */
    @Test
    @Tag("long")
    void rollingUpdateOfSinglePodsDeliversEachRowOnceAndInOrder() throws Exception {
        install(_ -> 1);
        replaceAllPodsUnderLoad();
    }

    @Test
    @Tag("long")
    void rollingUpdateDeliversEachRowOnceAndInOrder() throws Exception {
        install(KubernetesWorkload::replicas);
        replaceAllPodsUnderLoad();
    }

    private void replaceAllPodsUnderLoad() throws Exception {
        long begin = System.nanoTime();
        try (TopicCollector routed = TopicCollector.of(stack, destination(), stack.namespace() + ".commands");
                // The writers stay ahead of this count. A limited rate leaves processor time for starting pods.
                BackgroundWriters writers = new BackgroundWriters(
                        stack, () -> (int) Math.min(routed.count(), millisSince(begin) / MILLIS_PER_ROW), SEED)) {
            writers.start();
            for (Map.Entry<KubernetesWorkload, List<PodProcess>> workload : current.entrySet()) {
                for (int ordinal = workload.getValue().size() - 1; ordinal >= 0; ordinal--) {
                    int before = routed.count();
                    awaitUntil("more rows", () -> routed.count() > before);
                    replace(workload.getKey(), workload.getValue(), ordinal);
                }
            }
            int rows = writers.finish() + slowCommands;
            awaitUntil(rows + " routed rows", () -> routed.count() >= rows);
        }
        assertCleanDeliveryAndStops();
        for (PodProcess pod : terminated) {
            assertThat(pod.log()).as(pod.name()).doesNotContain("abandoned", "did not stop");
        }
    }

    @Test
    @Tag("long")
    void databaseOutageRestartsNoPodAndOnlyDelaysRollout() throws Exception {
        replacePodsDuringOutage(stack.postgres()::stop, stack.postgres()::start);
    }

    @Test
    @Tag("long")
    void brokerOutageRestartsNoPodAndOnlyDelaysRollout() throws Exception {
        replacePodsDuringOutage(stack.kafka()::stop, stack.kafka()::start);
    }

    /** Evicts the oldest pod of each workload, as the drain of a node does, and starts its successor. */
    private void replacePodsDuringOutage(Runnable begin, Runnable end) throws Exception {
        install(KubernetesWorkload::replicas);
        commitSlowCommands();
        awaitCommands();
        begin.run();
        current.values().forEach(pods -> terminate(pods.get(0)));
        for (Map.Entry<KubernetesWorkload, List<PodProcess>> workload : current.entrySet()) {
            workload.getValue().remove(0).awaitExit(TIMEOUT);
            workload.getValue().add(start(workload.getKey(), 0));
        }
        for (Map.Entry<KubernetesWorkload, List<PodProcess>> workload : current.entrySet()) {
            PodProcess successor = workload.getValue().get(workload.getValue().size() - 1);
            awaitUntil(successor.name() + " has started", () -> successor.probe("startupProbe") == 200);
            // The router needs no database.
            if (!workload.getKey().isStateful()) {
                assertThat(successor.isReady()).as(successor.name()).isFalse();
            }
        }

        end.run();
        current.values().forEach(this::awaitReady);
        app.insertEvent("shop.placed", "after", 1);
        commitSlowCommands();
        awaitUntil("the destination", () -> stack.topics().contains(destination()));
        stack.reader().awaitCount(1, TIMEOUT, destination());
        assertCleanDeliveryAndStops();
    }

    /** A StatefulSet reuses the name after the old pod has ended. A Deployment first waits for an additional pod. */
    private void replace(KubernetesWorkload workload, List<PodProcess> pods, int ordinal) throws Exception {
        if (workload.isStateful()) {
            commitSlowCommands();
            terminate(pods.get(ordinal));
            pods.get(ordinal).awaitExit(TIMEOUT);
            pods.set(ordinal, start(workload, ordinal));
            awaitReady(List.of(pods.get(ordinal)));
        } else {
            PodProcess added = start(workload, ordinal);
            pods.add(added);
            awaitReady(List.of(added));
            commitSlowCommands();
            terminate(pods.remove(0));
        }
    }

    private PodProcess start(KubernetesWorkload workload, int ordinal) throws IOException {
        String name = workload.name() + "-" + (workload.isStateful() ? ordinal : started.size());
        PodProcess pod = new PodProcess(workload, name, node, files);
        started.add(pod);
        return pod;
    }

    private void terminate(PodProcess pod) {
        pod.terminate();
        terminated.add(pod);
    }

    /** Commits commands and waits for the first, so that a signal meets running handlers and pending retries. */
    private void commitSlowCommands() throws SQLException {
        int first = slowCommands + 1;
        app.inTransaction(connection -> {
            for (int i = 0; i < 4 * SLOW_KEYS; i++) {
                int fail = i == SLOW_KEYS ? 1 : 0;
                failingCommands += fail;
                slowCommands++;
                String payload = "{\"n\":" + slowCommands + ",\"sleepMs\":150,\"fail\":" + fail + "}";
                TestApplication.insertCommand(connection, EffectHandler.NAME, "slow-" + i % SLOW_KEYS, payload);
            }
            return first;
        });
        String done = "SELECT count(*) FROM app.effect WHERE key LIKE 'slow-%' AND n >= " + first;
        awaitUntil("a slow command", () -> app.queryLong(done) > 0);
    }

    private void awaitCommands() {
        String open = "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE status <> 'COMPLETED'";
        awaitUntil("all commands are completed", () -> app.queryLong(open) == 0);
    }

    private void assertCleanDeliveryAndStops() throws Exception {
        awaitCommands();
        for (PodProcess pod : started) {
            pod.assertNeedsNoRestart();
        }
        // After the last pod has stopped, no duplicate can arrive.
        started.stream().filter(pod -> !terminated.contains(pod)).forEach(this::terminate);
        long kills = terminated.stream().filter(PodProcess::neededKill).count();
        System.out.println("pods: " + terminated.size() + " stopped, " + kills + " needed SIGKILL");
        for (PodProcess pod : terminated) {
            int exitCode = pod.awaitExit(TIMEOUT);
            assertThat(exitCode).as("%s:%n%s", pod.name(), pod.log()).isZero();
        }
        assertOnceAndInOrder(
                TestApplication.EVENTS,
                stack.reader().read(destination()).stream()
                        .map(event -> String.valueOf(TopicReader.header(event, "ce_id")))
                        .toList());
        assertOnceAndInOrder(
                TestApplication.COMMANDS,
                app.effects().stream().map(TestApplication.Effect::commandId).toList());
        assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS))
                .as("attempts, which only failures may use")
                .isEqualTo(failingCommands);
    }

    private void assertOnceAndInOrder(String table, List<String> delivered) throws SQLException {
        CommitHistory.Findings found = app.history(table).compare(delivered);
        System.out.println(table + ": " + delivered.size() + " delivered, "
                + found.missing().size() + " missing, "
                + found.duplicated().size() + " doubled, "
                + found.outOfOrder().size() + " out of order");
        found.assertClean();
    }

    private void awaitReady(List<PodProcess> pods) {
        pods.forEach(pod -> awaitUntil(pod.name() + " is ready", pod::isReady));
    }

    /** Probes the liveness of the pods in turn while it waits. */
    private void awaitUntil(String description, Callable<Boolean> condition) {
        await(description)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .atMost(TIMEOUT)
                .until(() -> {
                    started.get(polls++ % started.size()).assertNeedsNoRestart();
                    return condition.call();
                });
    }

    private String destination() {
        return stack.namespace() + ".events.shop";
    }

    /** Returns the ConfigMap's file as JSON, changed for this test's servers, a free port and quick retries. */
    private String configuration() throws IOException {
        ObjectNode config = (ObjectNode) RepositoryFiles.yaml(KubernetesWorkload.DIRECTORY + "tailrace.yml");
        config.put("namespace", stack.namespace());
        config.withObject("/source")
                .put("host", "127.0.0.1")
                .put("port", stack.postgres().port())
                .put("database", stack.database());
        config.withObject("/kafka").put("bootstrap-servers", stack.bootstrapServers());
        config.withObject("/topics").put("partitions", 4).put("replication", 1).put("min-insync-replicas", 1);
        // Fewer, longer transactions need less processor time, and a signal is more likely to meet an open one.
        config.withObject("/engine").put("poll-interval", "100ms");
        config.withObject("/router").put("commit-interval", "250ms");
        config.withObject("/executor/retry").put("base", "300ms");
        config.withObject("/http").put("host", "127.0.0.1").put("port", 0);
        return config.toString();
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }
}
