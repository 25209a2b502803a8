package io.tailrace.system.setups;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.topic.TopicCatalog;
import io.tailrace.broker.topic.TopicProvisioner;
import io.tailrace.cli.InProcessCli;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.router.OutboxRouter;
import io.tailrace.router.background.TopicTrimmer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;

/**
 * Runs Tailrace's parts and CLI verbs against a server setup, each with its own database role and Kafka principal. All
 * run in this JVM.
 */
final class SetupDeployment implements AutoCloseable {

    private static final String CONFIG = """
            namespace: shop
            source: %s
            kafka: %s
            topics: {partitions: 2, replication: 1, min-insync-replicas: 1, auto-create: %s}
            engine: {heartbeat-interval: 200ms}
            router:
              state-directory: '%s'
              retry: {base: 100ms, cap: 100ms}
              routes:
                default: none
                rules: [{pattern: 'sales.*', topic: 'shop.events.{context}'}]
            executor: {workers: 2, on-dead-letter: halt-key, retry: {base: 100ms, cap: 100ms}}
            subscriptions:
              billing: {events: ['sales.*'], workers: 2, on-dead-letter: halt-key, retry: {base: 100ms, cap: 100ms}}
            redact:
              events: {'sales.*': [card]}
              commands: {'sales.*': [card]}
            http: {enabled: false}
            """;

    private final ExternalPrograms programs;
    private final Deque<Part> running = new ArrayDeque<>();

    SetupDeployment(
            ServerSetup setup, ExternalPrograms programs, SetupDatabase database, SetupBroker broker, Path state)
            throws IOException {
        this.programs = programs;
        ObjectMapper json = new ObjectMapper();
        for (String user : RightsPage.PRINCIPALS) {
            programs.write(
                    user + ".yml",
                    CONFIG.formatted(
                            json.writeValueAsString(database.configSection(user)),
                            json.writeValueAsString(broker.configSection(user)),
                            !setup.has(SetupTrait.PRECREATED_TOPICS),
                            state));
        }
        if (setup.has(SetupTrait.PRECREATED_TOPICS)) {
            TailraceConfig config = config(RightsPage.ROUTER);
            TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
            try (Admin admin = broker.admin()) {
                TopicProvisioner keeper = new TopicProvisioner(admin, broker.adminAddress(), true);
                keeper.ensure(catalog.all(config.subscriptionNames()));
                keeper.ensure(List.of(catalog.destination("shop.events.sales")));
            }
        }
    }

    TailraceConfig config(String user) {
        return InProcessCli.readConfig(configFile(user));
    }

    String runCli(String user, String arguments) {
        return InProcessCli.run(arguments, configFile(user));
    }

    Part startEngine() {
        return start(new CdcEngine(config(RightsPage.ENGINE), new SimpleMeterRegistry(), Clock.systemUTC()));
    }

    void startRouter() {
        TailraceConfig config = config(RightsPage.ROUTER);
        start(new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC()));
    }

    void startExecutor(Handlers handlers) {
        start(new CommandExecutor(config(RightsPage.EXECUTOR), handlers, new SimpleMeterRegistry(), Clock.systemUTC()));
    }

    /** Starts upkeep with an interval of two seconds. */
    Part startUpkeep(String retention) throws IOException {
        Path file = programs.write(
                "upkeep.yml",
                Files.readString(configFile(RightsPage.EXECUTOR))
                        + "retention: {done: %1$s, dead: %1$s}\n".formatted(retention));
        Duration interval = Duration.ofSeconds(2);
        return start(new Upkeep(
                InProcessCli.readConfig(file),
                new Rhythm(Duration.ZERO, interval, interval, Duration.ZERO, interval),
                new SimpleMeterRegistry(),
                Clock.systemUTC()));
    }

    /** Deletes consumed records from the router's topics, without the usual delay of a day. */
    void trim() {
        TailraceConfig config = config(RightsPage.ROUTER);
        try (Admin admin = KafkaClients.admin(config.kafka());
                TopicTrimmer trimmer = new TopicTrimmer(
                        admin,
                        TopicTrimmer.topicsToTrim(config),
                        topic -> Set.of(),
                        Duration.ZERO,
                        Clock.systemUTC())) {
            trimmer.trim();
        }
    }

    List<Health> health() {
        return running.stream().map(Part::health).toList();
    }

    void stop(Part part) {
        running.remove(part);
        part.close();
    }

    @Override
    public void close() {
        List.copyOf(running).forEach(this::stop);
    }

    private Path configFile(String user) {
        return programs.file(user + ".yml");
    }

    private Part start(Part part) {
        running.push(part);
        part.start();
        return part;
    }
}
