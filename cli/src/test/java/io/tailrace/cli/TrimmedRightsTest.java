package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.RecordedSubscriptions;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a verb or part names a right that it lacks, instead of going on without what it cannot read or store. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class TrimmedRightsTest {

    private static final ConditionFactory WAIT =
            await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(200));

    @TempDir
    Path directory;

    private Stack stack;
    private Path file;
    private TailraceConfig config;
    private String operations;

    record Order(int number) {}

    @BeforeEach
    void install(Stack given) throws Exception {
        stack = given;
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        logInAs("postgres");
        assertThat(run("db migrate").exitCode()).isZero();
        operations = config.topicNames().operations();
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).all(List.of("billing")));
        }
        new RecordedSubscriptions(config).write(new SubscriptionConfig("billing", List.of("sales.*")));
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "ALL"})
    void verbsDoNotLeaveOutTheSubscriptionsOfApplications(AclOperation denied) {
        deny(operations, denied);

        for (String verb : List.of("dlq replay --all", "dlq list", "reconcile --dry-run", "verify --wait=0")) {
            CliResult result = run(verb);
            assertThat(result.exitCode())
                    .as(verb + result.err())
                    .isEqualTo(verb.startsWith("verify") ? ExitCodes.REFUSED : ExitCodes.FAILED);
            assertThat(result.err()).as(verb).contains("subscriptions of applications", "--topic " + operations);
            assertThat(result.out()).as(verb).isEmpty();
        }
        assertThat(run("subscriptions paused").exitCode()).isZero();
    }

    @Test
    void purgeNeedsToKnowWhetherExecutorsReadRecordsAgain() {
        deny(operations, AclOperation.READ);

        CliResult purge = run("commands purge --older-than 1h");

        assertThat(purge.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(purge.err()).contains("nothing was deleted", "--topic " + operations);
    }

    @Test
    void statusAdvisesNoRightToReplicate() throws Exception {
        stack.execute("ALTER ROLE " + logInWithout("TRUNCATE ON tailrace.outbox") + " NOREPLICATION");

        assertThat(run("status").out())
                .contains("engine check with the engine's login")
                .doesNotContain("REPLICATION");
    }

    @Test
    void recoveryNeedsToKnowWhetherAnEarlierTopicHadTheRows() throws Exception {
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('sales.placed')");
        deny(operations, AclOperation.READ);

        CliResult recovery = run("engine recover --from-table");

        assertThat(stack.reader().read(config.topicNames().rawEvents())).isEmpty();
        assertThat(recovery.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(recovery.err()).contains("--topic " + operations);
    }

    @Test
    void recoveryWithoutPositionNeedsTheWaitingRowsBeforeItMovesTheSlot() throws Exception {
        String role = logInWithout("SELECT ON tailrace.delivery");
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('sales.placed')");
        SqlRunner sql = new SqlRunner(stack.jdbcUrl());
        String slot = "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE database = current_database()";
        List<String> before = sql.texts(slot);

        CliResult refused = run("engine recover --from-table");

        assertThat(refused.exitCode()).as(refused.err()).isEqualTo(ExitCodes.REFUSED);
        assertThat(refused.err()).containsPattern("GRANT SELECT ON .*delivery");
        assertThat(sql.texts(slot)).isEqualTo(before);

        stack.execute("GRANT SELECT ON tailrace.delivery TO " + role);
        CliResult recovered = run("engine recover --from-table");
        assertThat(recovered.out()).as(recovered.err()).contains("published 1 event");
    }

    @Test
    void subscriptionWaitsUntilItMayStoreItsStart() throws Exception {
        String role = logInWithout("INSERT ON tailrace.subscription_start");
        EventHandler bill = EventHandler.of("billing", "sales.placed", Order.class, (_, _) -> Result.success());

        try (Tailrace application = Tailrace.builder(file)
                .parts(PartType.EXECUTOR)
                .handlers(Handlers.builder()
                        .add(bill)
                        .declare(List.of("subscriptions", "billing", "from"), "latest")
                        .build())
                .start()) {
            WAIT.until(() -> details(application).contains("subscription_start") || isReady(application));
            assertThat(isReady(application)).isFalse();

            stack.execute("GRANT INSERT ON tailrace.subscription_start TO " + role);
            WAIT.until(() -> isReady(application));
            assertThat(new SqlRunner(stack.jdbcUrl()).texts("SELECT subscription FROM tailrace.subscription_start"))
                    .containsExactly("billing");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE", "ALL"})
    void routerRefusesToStartWithoutTheBackupOfItsOffsets(AclOperation denied) {
        String journal = stack.namespace() + ".router-offsets";
        deny(journal, denied);

        assertThatThrownBy(() ->
                        Tailrace.builder(file).parts(PartType.ROUTER).start().close())
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("kafka-acls.sh", "--topic " + journal);
    }

    @Test
    @Tag("long")
    void runningRouterWaitsWhileItMayNotBackUpItsOffsets() throws Exception {
        String journal = stack.namespace() + ".router-offsets";
        String destination = stack.createTopic("events.sales", 1);
        try (Tailrace parts =
                Tailrace.builder(file).parts(PartType.ENGINE, PartType.ROUTER).start()) {
            WAIT.until(() -> isReady(parts));
            deny(journal, AclOperation.WRITE);
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('sales.placed')");
            WAIT.until(() -> details(parts).contains(journal));
            assertThat(stack.reader().read(destination)).isEmpty();

            stack.allowWrites(journal);
            assertThat(stack.reader().awaitCount(1, Duration.ofMinutes(2), destination))
                    .hasSize(1);
        }
    }

    private static boolean isReady(Tailrace tailrace) {
        return tailrace.health().values().stream().allMatch(Health::isReady);
    }

    private static String details(Tailrace tailrace) {
        return tailrace.health().values().stream().map(Health::detail).toList().toString();
    }

    private CliResult run(String verb) {
        return CliRunner.tailrace((verb + " --config=" + file).split(" "));
    }

    private void deny(String topic, AclOperation operation) {
        ResourcePattern resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
        AclBinding allowed = new AclBinding(
                resource, new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW));
        AclBinding denied =
                new AclBinding(resource, new AccessControlEntry("User:*", "*", operation, AclPermissionType.DENY));
        try (Admin admin = stack.admin()) {
            AdminCalls.await(admin.createAcls(List.of(allowed, denied)).all());
            WAIT.until(
                    () -> !admin.describeAcls(denied.toFilter()).values().get().isEmpty());
        }
    }

    private String logInWithout(String privilege) throws Exception {
        String role = stack.namespace() + "_trimmed";
        stack.execute(
                "CREATE ROLE " + role + " LOGIN REPLICATION",
                "GRANT USAGE ON SCHEMA tailrace TO " + role,
                "GRANT ALL ON ALL TABLES IN SCHEMA tailrace TO " + role,
                "GRANT ALL ON ALL SEQUENCES IN SCHEMA tailrace TO " + role,
                "GRANT ALL ON ALL FUNCTIONS IN SCHEMA tailrace TO " + role,
                "REVOKE " + privilege + " FROM " + role);
        logInAs(role);
        return role;
    }

    private void logInAs(String role) throws IOException {
        file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: %s, sslmode: disable}
                kafka: {bootstrap-servers: '%s'}
                topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
                router: {state-directory: '%s'}
                http: {enabled: false}
                """.formatted(
                        stack.namespace(),
                        stack.postgres().port(),
                        stack.database(),
                        role,
                        stack.bootstrapServers(),
                        directory.resolve("state")));
        config = ConfigFile.read(file);
    }
}
