package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.topic.TopicCatalog;
import io.tailrace.broker.topic.TopicProvisioner;
import io.tailrace.cli.InProcessCli;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.embedded.EmbeddedPostgres;
import io.tailrace.embedded.LocalPorts;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.BrokerProcess;
import io.tailrace.testkit.ChildJvm;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;

/** PostgreSQL, Kafka, Tailrace and Prometheus for the alert drills, each in a process of its own. Not thread-safe. */
final class DrillInstallation {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String CONFIG = """
            namespace: shop
            source: {host: 127.0.0.1, port: %d, database: shop, user: postgres, sslmode: disable}
            kafka: {bootstrap-servers: '%s'}
            topics: {partitions: 2, replication: 1, min-insync-replicas: 1, auto-create: false}
            engine: {heartbeat-interval: 250ms}
            router: {state-directory: '%s', retry: {base: 500ms, cap: 1s}}
            executor: {workers: 4, on-dead-letter: halt-key, retry: {base: 500ms, max-attempts: 4}}
            http: {port: %d}
            """;

    final Path configFile;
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
        configFile = directory.resolve("tailrace.yml");
        brokerData = directory.resolve("kafka");
        prometheus = register(new PrometheusServer(directory.resolve("prometheus"), httpPort));
        var starting = CompletableFuture.supplyAsync(() -> BrokerProcess.start(brokerData, Map.of()));
        opened.push(() -> starting.join().close());
        EmbeddedPostgres postgres = register(EmbeddedPostgres.builder().start());
        postgres.createDatabase("shop");
        database = new SqlRunner(postgres.jdbcUrl("shop"));
        database.execute(
                TestApplication.TABLES, "ALTER SYSTEM SET max_slot_wal_keep_size = '1GB'", "SELECT pg_reload_conf()");
        broker = starting.join();
        Files.writeString(
                configFile,
                CONFIG.formatted(postgres.port(), broker.bootstrapServers(), directory.resolve("state"), httpPort));
        InProcessCli.run("db migrate", configFile);

        TailraceConfig config = InProcessCli.readConfig(configFile);
        admin = KafkaClients.admin(config.kafka());
        opened.push(() -> admin.close(Duration.ZERO));
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        TopicProvisioner provisioner = new TopicProvisioner(admin, broker.bootstrapServers(), true);
        provisioner.ensure(catalog.all(List.of()));
        provisioner.ensure(List.of(catalog.destination("shop.events.sales")));

        ChildJvm tailrace = register(ChildPart.cli("run", "--config", configFile.toString()));
        opened.push(() -> Files.write(Path.of("target/drills-tailrace.log"), tailrace.output()));
        tailrace.awaitLine("Metrics and health on ", TIMEOUT);
        await("readiness").atMost(TIMEOUT).until(() -> readiness().statusCode() == 200);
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
