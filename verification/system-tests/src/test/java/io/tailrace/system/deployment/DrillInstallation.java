package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.BrokerProcess;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;

/**
 * Surrounds a {@link TestPipeline} with what the alert drills break and watch: PostgreSQL, Kafka and Prometheus, each in
 * a process of its own. Not thread-safe.
 */
final class DrillInstallation {

    final TestPipeline pipeline;
    final TestApplication app;
    final Path brokerData;
    final PrometheusServer prometheus;
    final BrokerProcess broker;
    final SqlRunner database;
    final Admin admin;

    private final int httpPort;
    private final Deque<AutoCloseable> opened;

    /** @param opened receives everything that the caller must close, last first, also if the start fails */
    DrillInstallation(Path directory, Deque<AutoCloseable> opened) throws IOException, SQLException {
        this.opened = opened;
        httpPort = LocalPorts.findFree();
        brokerData = directory.resolve("kafka");
        prometheus = register(new PrometheusServer(directory.resolve("prometheus"), httpPort));
        var starting = CompletableFuture.supplyAsync(() -> BrokerProcess.start(brokerData, Map.of()));
        opened.push(() -> starting.join().close());
        EmbeddedPostgres postgres = register(EmbeddedPostgres.builder().start());
        postgres.createDatabase("shop");
        database = new SqlRunner(postgres.jdbcUrl("shop"));
        app = TestApplication.create(database);
        database.execute("ALTER SYSTEM SET max_slot_wal_keep_size = '1GB'", "SELECT pg_reload_conf()");
        broker = starting.join();
        pipeline = register(
                TestPipeline.onOwnServers(directory, settings(directory, postgres.port(), broker.bootstrapServers())));
        pipeline.run("db migrate");

        admin = KafkaClients.admin(pipeline.config().kafka());
        opened.push(() -> admin.close(Duration.ZERO));
        pipeline.createTopics(admin, broker.bootstrapServers(), pipeline.destination("sales"));

        ChildPart tailrace = pipeline.startAllInChild(httpPort);
        opened.push(() -> Files.writeString(Path.of("target/drills-tailrace.log"), tailrace.console()));
        tailrace.awaitReady();
    }

    private static PipelineSettings settings(Path directory, int postgresPort, String bootstrapServers) {
        return PipelineSettings.minimal("shop", directory)
                .servers(postgresPort, "shop", bootstrapServers)
                .with("topics.partitions", "2")
                .with("topics.auto-create", "false")
                .with("engine.heartbeat-interval", "250ms")
                .retry("router", "500ms", "1s")
                .with("executor.workers", "4")
                .with("executor.on-dead-letter", "halt-key")
                .with("executor.retry.base", "500ms")
                .with("executor.retry.max-attempts", "4");
    }

    HttpResponse<String> readiness() throws IOException, InterruptedException {
        return PrometheusServer.get("http://127.0.0.1:" + httpPort + "/health/ready");
    }

    /** Restarts the broker with its data on a small file system. Skips the calling test if this user cannot mount one. */
    void moveBrokerToSmallDisk() throws IOException, InterruptedException {
        String data = brokerData.toString();
        broker.kill();
        run("cp", "-a", data, data + "-copy");
        boolean isMounted = exitCode("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", data) == 0;
        if (isMounted) {
            opened.addLast(() -> run("umount", data));
            run("cp", "-a", data + "-copy/.", data);
        }
        broker.start();
        assumeTrue(isMounted, "mounting a tmpfs needs Linux and root");
    }

    void enlargeBrokerDisk() throws IOException, InterruptedException {
        run("mount", "-o", "remount,size=512m", brokerData.toString());
    }

    private static void run(String... command) throws IOException, InterruptedException {
        assertThat(exitCode(command)).as(String.join(" ", command)).isZero();
    }

    private static int exitCode(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
    }

    private <T extends AutoCloseable> T register(T resource) {
        opened.push(resource);
        return resource;
    }
}
