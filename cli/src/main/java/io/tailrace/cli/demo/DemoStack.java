package io.tailrace.cli.demo;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cli.dev.DevConfig;
import io.tailrace.cli.dev.LocalServers;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.kafka.topic.PipelineTopics;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.router.OutboxRouter;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.RunningParts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;

/**
 * The demo's embedded PostgreSQL, Kafka and Tailrace parts. They use temporary directories that are
 * deleted on close.
 */
record DemoStack(Path directory, LocalServers servers, TailraceConfig config, RunningParts parts)
        implements AutoCloseable {

    /** A typical configuration, except for the short intervals. */
    private static final String CONFIG = """
            namespace: shop
            source: {host: 127.0.0.1, port: %d, database: shop, user: postgres, password: '%s', sslmode: disable}
            kafka: {bootstrap-servers: '%s'}
            topics: {partitions: 4, replication: 1, min-insync-replicas: 1}
            engine: {heartbeat-interval: 1s}
            router:
              routes:
                default: none
                rules:
                  - {pattern: 'sales.*', topic: 'shop.events.{context}'}
                  - {pattern: 'billing.*', topic: 'shop.events.{context}'}
              retry: {base: 300ms, cap: 2s}
              state-directory: '%s'
              instance-id: demo
            executor:
              retry: {base: 300ms, cap: 2s}
            """;

    /** Starts the servers, migrates the database and creates the topics. The caller starts the parts. */
    static DemoStack start(DemoPorts ports, Clock clock, GracefulShutdown shutdown) throws IOException, SQLException {
        Path directory = Files.createTempDirectory("tailrace-demo-");
        LocalServers servers = null;
        try {
            servers = LocalServers.start(
                    EmbeddedPostgres.builder().ownPassword().port(ports.postgres())::startForThisJvm,
                    EmbeddedBroker.builder()
                            .dataDirectory(directory.resolve("kafka"))
                            .port(ports.kafka()),
                    // The migration does not use Kafka, whose port is not known yet.
                    postgres -> config(directory, ports, postgres, "127.0.0.1:9092"),
                    shutdown);
            servers.requireMigrated();
            TailraceConfig config = config(
                    directory, ports, servers.postgres(), servers.broker().bootstrapServers());
            new PipelineTopics(config).createMissing();
            MeterRegistry metrics = new SimpleMeterRegistry();
            List<Part> parts = List.of(
                    new CdcEngine(config, metrics, clock),
                    new OutboxRouter(config, metrics, clock),
                    new CommandExecutor(config, ShopHandlers.all(), metrics, clock));
            return new DemoStack(directory, servers, config, new RunningParts(parts, GracefulShutdown.STOP_TIMEOUT));
        } catch (SQLException | RuntimeException | Error e) {
            if (servers != null) {
                servers.close();
            }
            Directories.delete(directory);
            throw e;
        }
    }

    private static TailraceConfig config(Path directory, DemoPorts ports, EmbeddedPostgres postgres, String kafka) {
        String text =
                CONFIG.formatted(postgres.port(), postgres.password(), kafka, DevConfig.stateDirectory(directory));
        return ConfigFile.read("demo", text + DemoSchedule.CONFIG + DemoLimit.CONFIG + ports.consoleConfig());
    }

    /** Returns the configuration with the route that is missing at first. */
    TailraceConfig repairedConfig() {
        RouterConfig router = config.router();
        List<RoutesConfig.Rule> rules = new ArrayList<>(router.routes().rules());
        rules.add(new RoutesConfig.Rule("loyalty.*", "shop.events.{context}"));
        return config.with(router.with(new RoutesConfig(RoutesConfig.Default.NONE, rules), router.retry()));
    }

    @Override
    public void close() {
        try (servers) {
            parts.close();
        } finally {
            Directories.delete(directory);
        }
    }
}
