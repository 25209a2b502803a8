package io.tailrace.router;

import static io.tailrace.router.RouterWithTopics.KEYS;
import static io.tailrace.router.RouterWithTopics.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs routers whose files differ. Each file routes the events {@code sales.*} to a topic that is named after the file. */
@RealParts
class OneSetOfRulesTest {
    private static final List<String> FILES = List.of("v1", "v2", "v3");

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    private final Map<String, OutboxRouter> routers = new HashMap<>();
    private Stack stack;
    private int batches;

    @BeforeEach
    void useStack(Stack given) {
        stack = given;
    }

    @AfterEach
    void stopRouters() {
        routers.values().forEach(OutboxRouter::close);
    }

    @Test
    @Tag("ci")
    void routerWithAStaleFileFollowsTheOtherUntilTheRollbackIsComplete() {
        start("a", "v1");
        start("b", "v2");
        awaitReady();
        await().atMost(TIMEOUT).until(this::isOverruled);
        assertRoutesTo("v2");

        reload("b", "v3");
        stop("a");
        start("a", "v1");
        awaitReady();
        assertRoutesTo("v3");
        assertThat(router("a").health().detail()).contains("not those of its file");

        reload("b", "v1");
        await().atMost(TIMEOUT).until(() -> !isOverruled());
        assertRoutesTo("v1");
    }

    @Test
    @Tag("long")
    void rollbackWinsWithItsLastRestartAndAStragglerDoesNotUndoIt() {
        start("a", "v1");
        stop("a");
        start("a", "v2");
        start("b", "v2");
        awaitReady();

        stop("a");
        start("a", "v1");
        assertRoutesTo("v2");
        stop("b");
        start("c", "v1");
        await().atMost(TIMEOUT).until(() -> !isOverruled());
        assertRoutesTo("v1");

        start("b", "v2");
        awaitReady();
        assertRoutesTo("v1");

        List.of("a", "b", "c").forEach(this::stop);
        start("d", "v2");
        assertRoutesTo("v2");
    }

    @Test
    @Tag("long")
    void restartIsNoRollbackButTheEndOfTheCurrentRoutersIs() {
        start("a", "v1");
        start("b", "v2");
        awaitReady();

        stop("b");
        awaitReady();
        assertRoutesTo("v2");
        stop("a");
        start("a", "v1");
        assertRoutesTo("v2");
        start("b", "v2");
        awaitReady();
        assertRoutesTo("v2");

        stop("b");
        await().atMost(TIMEOUT.multipliedBy(2)).until(() -> router("a").health().isReady() && !isOverruled());
        assertRoutesTo("v1");
    }

    @Test
    @Tag("long")
    void routerOfAnotherServiceIsRefusedButASourceCanBeReplaced() {
        start("a", "v1");
        assertThatThrownBy(() -> start("b", "v2", "billing"))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("[shop]", "[billing]", "namespace of its own");
        stop("b");
        assertRoutesTo("v1");

        stop("a");
        start("a", "v1", "billing");
        stop("a");
        start("a", "v2", "billing");
        assertRoutesTo("v2");

        // The routers of one file may each serve another of its sources.
        start("b", "v1", "shop");
        awaitReady();
        assertRoutesTo("v2");
    }

    @Test
    @Tag("long")
    void newestRoutesApplyAgainWhenTheirRouterIsBack() {
        start("blue", "v1");
        start("green", "v2");
        awaitReady();
        awaitOverruled("blue");

        stop("green");
        awaitOverruled();
        assertRoutesTo("v1");

        start("green", "v2");
        awaitOverruled("blue");
        assertRoutesTo("v2");
    }

    @Test
    @Tag("long")
    void routesOfASecondServiceWaitUntilTheFirstHasThemToo() {
        start("a", "v1", "shop");
        start("b", "v1", "billing");
        awaitReady();

        reload("b", "v2");
        awaitOverruled("b");
        assertRoutesTo("v1");
        assertThat(router("b").health().detail()).contains("[billing] wait for the routers of [shop]");

        stop("a");
        start("a", "v2", "shop");
        awaitOverruled();
        assertRoutesTo("v2");
    }

    @Test
    @Tag("long")
    void serviceThatWasDownDuringAnothersDeploymentGetsItsRoutesBack() {
        start("a", "v1", "shop");
        start("b", "v1", "billing");
        stop("a");
        reload("b", "v2");
        TailraceConfig deployed = config("b", "v2", "billing");
        await().pollInterval(Duration.ofSeconds(2))
                .atMost(TIMEOUT.multipliedBy(2))
                .until(() -> new RecordedRules(deployed)
                        .routes()
                        .equals(Optional.of(deployed.router().routes())));

        start("a", "v1", "shop");
        awaitOverruled("b");
        assertRoutesTo("v1");
    }

    private void start(String id, String file) {
        start(id, file, "shop");
    }

    private void start(String id, String file, String source) {
        OutboxRouter router = new OutboxRouter(config(id, file, source), new SimpleMeterRegistry(), Clock.systemUTC());
        routers.put(id, router);
        router.start();
    }

    private void reload(String id, String file) {
        router(id).reload(config(id, file, "shop").router());
    }

    private void stop(String id) {
        router(id).close();
        routers.remove(id);
    }

    private OutboxRouter router(String id) {
        return Objects.requireNonNull(routers.get(id));
    }

    private void awaitReady() {
        await().atMost(TIMEOUT)
                .until(() ->
                        routers.values().stream().allMatch(each -> each.health().isReady()));
    }

    /** Waits until all routers are ready, and just these say that they do not follow their own files. */
    private void awaitOverruled(String... ids) {
        await().atMost(TIMEOUT.multipliedBy(2)).untilAsserted(() -> {
            assertThat(routers.values()).allMatch(each -> each.health().isReady());
            assertThat(routers.keySet())
                    .filteredOn(id -> router(id).health().detail().contains("not those of its file"))
                    .containsExactlyInAnyOrder(ids);
        });
    }

    /** Whether some router says that it does not follow its own file. */
    private boolean isOverruled() {
        return routers.values().stream().anyMatch(each -> each.health().detail().contains("not those of its file"));
    }

    private void assertRoutesTo(String file) {
        String batch = "batch" + batches++ + "-";
        try (RouterInputWriter input =
                RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
            for (int key = 0; key < KEYS; key++) {
                input.event(batch + key, "sales.changed", "k" + key);
            }
        }
        List<String> topics = await().pollInterval(Duration.ofMillis(300))
                .atMost(TIMEOUT)
                .until(
                        () -> FILES.stream()
                                .map(this::topicOf)
                                .filter(stack.topics()::contains)
                                .flatMap(topic -> stack.reader().read(topic).stream())
                                .filter(record -> String.valueOf(TopicReader.header(record, "ce_id"))
                                        .startsWith(batch))
                                .map(ConsumerRecord::topic)
                                .toList(),
                        found -> found.size() == KEYS);
        assertThat(topics).containsOnly(topicOf(file));
    }

    private String topicOf(String file) {
        return stack.namespace() + "." + file;
    }

    private TailraceConfig config(String id, String file, String source) {
        return ConfigReader.readOrThrow(Map.of(
                "namespace", stack.namespace(),
                "source", Map.of("database", source, "user", "tailrace"),
                "kafka", Map.of("bootstrap-servers", stack.bootstrapServers()),
                "topics", Map.of("partitions", TestRouters.PARTITIONS, "replication", 1, "min-insync-replicas", 1),
                "router",
                        Map.of(
                                "instance-id", id,
                                "state-directory", state.resolve(id).toString(),
                                "routes",
                                        Map.of(
                                                "rules",
                                                List.of(Map.of("pattern", "sales.*", "topic", topicOf(file)))))));
    }
}
