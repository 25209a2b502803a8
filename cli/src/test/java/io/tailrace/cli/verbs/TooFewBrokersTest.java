package io.tailrace.cli.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.engine.CdcEngine;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.KafkaServer;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.assertj.core.api.AbstractStringAssert;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests what the checks, the log and {@code status} say if Kafka's own topics need more brokers than it has. */
@RealParts
@Tag("long")
class TooFewBrokersTest {

    private static final String TRANSACTIONS = "transaction.state.log.replication.factor";
    private static final String OFFSETS = "offsets.topic.replication.factor";

    @TempDir
    Path directory;

    @Test
    void namesTheSettingsOfOneBrokerWithKafkasDefaults(Stack stack) throws Exception {
        try (EmbeddedBroker broker = broker(3, 3)
                .setting("authorizer.class.name", KafkaServer.AUTHORIZER)
                .setting("allow.everyone.if.no.acl.found", "true")
                .start()) {
            install(stack, broker);
            String fix = "set " + TRANSACTIONS + "=1 and " + OFFSETS + "=1";

            CliResult config = run("config check");
            assertThat(config.err()).contains(fix);
            assertThat(config.out()).doesNotContain("is good");
            assertThat(config.exitCode()).isEqualTo(ExitCodes.REFUSED);
            assertThat(run("config check -o json").out()).contains(fix);
            assertThat(run("config check --file-only").exitCode()).isZero();
            CliResult check = run("engine check");
            assertThat(check.out()).contains(fix);
            assertThat(check.exitCode()).isEqualTo(ExitCodes.FAILED);
            String status = run("status").out();
            assertThat(status.lines().findFirst().orElseThrow()).contains("CRITICAL", TRANSACTIONS, OFFSETS);
            assertThat(status).contains(fix);

            ListAppender<ILoggingEvent> log = new ListAppender<>();
            log.list = new CopyOnWriteArrayList<>();
            log.start();
            Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace");
            logger.addAppender(log);
            try (CdcEngine engine = engine()) {
                engine.start();
                patiently().until(() -> engine.health().detail().contains(fix));
                assertThat(engine.health().detail()).doesNotContain("overloaded");
            } finally {
                logger.detachAppender(log);
            }
            assertThat(log.list).anyMatch(line -> line.getFormattedMessage().startsWith("Kafka has too few brokers"));

            hideBrokerSettings();
            patiently()
                    .untilAsserted(
                            () -> assertThat(run("config check").exitCode()).isZero());
            assertThat(run("engine check").exitCode()).isZero();
        }
    }

    /** Also shows that the advice is complete, because the minimum of in-sync replicas keeps its default. */
    @Test
    void aStoppedBrokerIsNoWrongSetting(Stack stack) throws Exception {
        try (EmbeddedBroker first = broker(1, 2).start();
                EmbeddedBroker second = broker(1, 2).joining(first).start()) {
            install(stack, first);
            second.stop();
            try (Admin admin = admin()) {
                patiently().until(() -> admin.describeCluster().nodes().get().size() == 1);
            }

            assertChecksPass().doesNotContain(OFFSETS);
            try (CdcEngine engine = engine()) {
                engine.start();
                patiently().until(() -> engine.health().isReady());
            }
        }
    }

    @Test
    void onlyWarnsIfFurtherBrokersMayBeStarting(Stack stack) throws Exception {
        try (EmbeddedBroker controller = EmbeddedBroker.builder()
                        .setting("process.roles", "controller")
                        .withoutMarkerFix()
                        .start();
                EmbeddedBroker broker = broker(3, 1).joining(controller).start()) {
            install(stack, broker);

            assertChecksPass().contains(TRANSACTIONS + "=1").doesNotContain(OFFSETS, "would start");
            assertThat(run("status").out().lines().findFirst().orElseThrow()).contains(TRANSACTIONS);

            // The setting has no effect on a topic that exists.
            try (Admin admin = admin()) {
                AdminCalls.await(admin.createTopics(List.of(new NewTopic("__transaction_state", 5, (short) 1)))
                        .all());
            }
            patiently().untilAsserted(() -> assertChecksPass().doesNotContain(TRANSACTIONS));
        }
    }

    private AbstractStringAssert<?> assertChecksPass() {
        CliResult config = run("config check");
        CliResult engine = run("engine check");
        assertThat(List.of(config, engine)).allMatch(result -> result.exitCode() == ExitCodes.OK);
        return assertThat(config.err() + engine.err());
    }

    private static EmbeddedBroker.Builder broker(int transactionCopies, int offsetCopies) {
        return EmbeddedBroker.builder()
                .setting(TRANSACTIONS, Integer.toString(transactionCopies))
                .setting(OFFSETS, Integer.toString(offsetCopies))
                .setting("transaction.state.log.min.isr", "2");
    }

    /** The broker is the same anonymous user, so it needs all other rights. */
    private void hideBrokerSettings() {
        ResourcePattern cluster = new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL);
        try (Admin admin = admin()) {
            AdminCalls.await(admin.createAcls(List.of(
                            new AclBinding(
                                    cluster,
                                    new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW)),
                            new AclBinding(
                                    cluster,
                                    new AccessControlEntry(
                                            "User:*", "*", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.DENY))))
                    .all());
        }
    }

    private void install(Stack stack, EmbeddedBroker broker) throws IOException {
        Files.writeString(file(), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 1, replication: 1}
                router: {state-directory: "%s"}
                """.formatted(
                        stack.namespace(),
                        stack.postgres().port(),
                        stack.database(),
                        broker.bootstrapServers(),
                        directory.resolve("state")));
        assertThat(run("db migrate").exitCode()).isZero();
    }

    private static ConditionFactory patiently() {
        return await().atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofSeconds(1));
    }

    private Admin admin() {
        return KafkaClients.admin(ConfigFile.read(file()).kafka());
    }

    private CdcEngine engine() {
        return new CdcEngine(ConfigFile.read(file()), new SimpleMeterRegistry(), Clock.systemUTC(), () -> {});
    }

    private Path file() {
        return directory.resolve("tailrace.yml");
    }

    private CliResult run(String line) {
        return CliRunner.tailrace((line + " -c " + file()).split(" "));
    }
}
