package io.tailrace.system.deployment;

import static io.tailrace.system.deployment.FootprintService.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.ClientCensus;
import io.tailrace.testkit.ClientCensus.Kind;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Holds the counts of a service's footprint that do not depend on time. The service has worked, has aged, and was restarted
 * as two processes. Hosted clusters limit these counts, so raise a ceiling only with a reason.
 */
@RealParts
@Tag("long")
class FootprintTest {

    private static final int OLD_RECORDS = 10_000;

    private static final ClientCensus FIRST_RUN = new ClientCensus();
    private static final ClientCensus ENGINE_AND_ROUTER = new ClientCensus();
    private static final ClientCensus EXECUTOR = new ClientCensus();

    private static FootprintService service;
    private static Stack stack;
    private static long createdByEngineAndRouter;
    private static long createdByExecutor;
    private static long fullReadsByEngineAndRouter;
    private static long fullReadsByExecutor;
    private static Set<Thread> otherThreads;

    @BeforeAll
    static void start(Stack given, @TempDir Path directory) throws SQLException {
        stack = given;
        service = new FootprintService(stack, directory, stack.bootstrapServers());
        service.start("first", FIRST_RUN.properties(), PartType.values());
        service.work();
        service.stop();

        OperationsTopic operations = new OperationsTopic(service.config("first", Map.of()));
        operations.write(
                "offsets/retired/",
                IntStream.range(0, OLD_RECORDS).boxed().collect(Collectors.toMap(n -> "topic/" + n, _ -> "0")));
        otherThreads = Thread.getAllStackTraces().keySet();

        service.start("first", ENGINE_AND_ROUTER.properties(), PartType.ENGINE, PartType.ROUTER);
        createdByEngineAndRouter = ENGINE_AND_ROUTER.created();
        service.start("second", EXECUTOR.properties(), PartType.EXECUTOR);
        createdByExecutor = EXECUTOR.created();
        service.work();
        fullReadsByEngineAndRouter = ENGINE_AND_ROUTER.recordsRead(operations.name()) / OLD_RECORDS;
        fullReadsByExecutor = EXECUTOR.recordsRead(operations.name()) / OLD_RECORDS;
    }

    @AfterAll
    static void stop() {
        service.close();
    }

    @Test
    void hasFewPartitions() {
        try (Admin admin = stack.admin()) {
            assertThat(service.partitions(admin, "")).isEqualTo(95);
            assertThat(service.partitions(admin, "compact")).isEqualTo(30);
        }
    }

    /** The clients of a start or a look-up close when they are unused, so the test waits for that. */
    @Test
    void keepsFewClients() {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(ENGINE_AND_ROUTER.open(Kind.ADMIN)).hasSizeBetween(1, 2);
            assertThat(ENGINE_AND_ROUTER.open(Kind.CONSUMER)).hasSizeBetween(1, 4);
            assertThat(ENGINE_AND_ROUTER.open(Kind.PRODUCER)).hasSizeBetween(1, 3);
            assertThat(EXECUTOR.open(Kind.ADMIN)).hasSizeBetween(1, 1);
            assertThat(EXECUTOR.open(Kind.CONSUMER)).hasSizeBetween(1, 5);
            assertThat(EXECUTOR.open(Kind.PRODUCER)).hasSizeBetween(1, 2);
        });
    }

    /** The ceilings leave room for background work that may begin just before the parts are ready. */
    @Test
    void createsFewClientsUntilItIsReady() {
        assertThat(createdByEngineAndRouter).isBetween(1L, 15L);
        assertThat(createdByExecutor).isBetween(1L, 13L);
    }

    @Test
    void readsOldRecordsOfTheOperationsTopicOnce() {
        assertThat(fullReadsByEngineAndRouter).isEqualTo(1);
        assertThat(fullReadsByExecutor).isEqualTo(1);
    }

    @Test
    void leavesNoClientOpenAfterAStop() {
        assertThat(FIRST_RUN.created()).isPositive();
        for (Kind kind : Kind.values()) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(FIRST_RUN.open(kind)).isEmpty());
        }
    }

    /** HikariCP keeps one such thread for each pool, and for each channel's own connection. */
    @Test
    void hasOneDatabasePool() {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        threads.removeAll(otherThreads);

        assertThat(threads)
                .filteredOn(thread -> thread.getName().endsWith("housekeeper"))
                .filteredOn(thread -> !thread.getName().contains("-own-"))
                .hasSize(1);
    }
}
