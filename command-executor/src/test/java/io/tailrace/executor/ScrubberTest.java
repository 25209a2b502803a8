package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.WorkerCounts;
import io.tailrace.executor.scrub.SecretScrubber;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests erasing secrets from finished rows. The test writes the {@code done} records that trigger it. */
@RealParts
class ScrubberTest {

    private static final RedactConfig SECRETS = new RedactConfig(
            Map.of("sales.*", List.of("card")), Map.of("charge", List.of("card")), RedactConfig.Scrub.ON_DONE);

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void scrubsFinishedRowsOnceVisibleAndReportsLag(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection writer = stack.connect();
                KafkaProducer<byte[], byte[]> router =
                        KafkaClients.producer(ClientSettings.producer(shop.config.kafka()))) {
            TailraceConfig config = withSecrets(shop);
            UUID done = insertEvent(stack, "sales.placed");
            UUID withoutPaths = insertEvent(stack, "stock.counted");
            UUID otherSource = insertEvent(stack, "sales.placed");
            UUID command = insertCommand(stack, "CANCELLED");
            UUID dead = insertCommand(stack, "DEAD");
            writer.setAutoCommit(false);
            UUID uncommitted = UUID.randomUUID();
            long xid = insertUncommitted(writer, uncommitted);
            String source = config.ceSource();
            sendDone(router, config, Topics.EVENTS, headers(done, "sales.placed", source));
            sendDone(router, config, Topics.EVENTS, headers(withoutPaths, "stock.counted", source));
            sendDone(router, config, Topics.EVENTS, headers(otherSource, "sales.placed", "another/base"));
            sendDone(
                    router,
                    config,
                    Topics.EVENTS,
                    headers(uncommitted, "sales.placed", source).toBuilder()
                            .put(HeaderName.XID, xid)
                            .build());
            router.flush();
            Duration limit = Duration.ofSeconds(30);
            try (HikariDataSource pool = ExecutorPool.open(config.source(), limit, List.of(WorkerCounts.of(4, false)));
                    SecretScrubber scrubber = new SecretScrubber(
                            config, pool, new ExecutorMetrics(registry, "shop", "commands", 1), Clock.systemUTC())) {
                scrubber.start();
                shop.awaitUntil(() -> lag() > 1);
                // An uncommitted row does not delay the others.
                shop.awaitUntil(() -> !hasSecret(stack, done));
                writer.commit();
                shop.awaitUntil(() -> !hasSecret(stack, uncommitted));
                assertThat(hasSecret(stack, done)).as("still").isFalse();
                for (UUID each : List.of(command, dead)) {
                    sendDone(
                            router,
                            config,
                            Topics.COMMANDS,
                            headers(each, "charge", source).toBuilder()
                                    .put(HeaderName.TURN, 1)
                                    .build());
                }
                router.flush();
                shop.awaitUntil(() -> !hasSecret(stack, command) && lag() == 0);
                assertThat(List.of(withoutPaths, otherSource, dead)).allMatch(id -> hasSecret(stack, id));
                assertThat(registry.get("tailrace.executor.scrubbed.rows")
                                .counter()
                                .count())
                        .isEqualTo(3);
            }
        }
    }

    /** The error message of the router or of a handler may quote the row. */
    @Test
    void redactsErrorsOfRouterAndHandler(Stack stack) throws Exception {
        RedactConfig channel =
                new RedactConfig(Map.of(), Map.of("*", List.of("headers.channel")), RedactConfig.Scrub.NEVER);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        Logger failures = (Logger) LoggerFactory.getLogger("tailrace.failures");
        failures.setLevel(Level.DEBUG);
        failures.addAppender(log);
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(shop.config.with(channel), registry, EffectHandlers.handler("charge", _ -> {
                throw new IllegalStateException("declined on 'web'");
            }));
            UUID rejected = shop.insert("..", "k");
            shop.sendRejected(rejected, "..", "k", "name-invalid", "cannot take it: channel 'web', page webmail");
            assertThat(shop.awaitStatus(rejected, "DEAD").get("last_error"))
                    .contains("channel '[redacted]', page webmail");
            assertThat(shop.repliesTo(rejected, 1).get(0))
                    .containsEntry("tailrace-stage", "decide")
                    .containsEntry("tailrace-error-message", "cannot take it: channel '[redacted]', page webmail");

            shop.sendDue("charge", "other");
            shop.awaitUntil(() -> log.list.toString().contains("declined"));
            assertThat(log.list.toString())
                    .contains("[DEBUG]", "declined on '[redacted]'")
                    .doesNotContain("'web'");
        } finally {
            failures.detachAppender(log);
            failures.setLevel(null);
        }
    }

    @Test
    void reportsGrowingLagWhileDatabaseIsDown(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                KafkaProducer<byte[], byte[]> router =
                        KafkaClients.producer(ClientSettings.producer(shop.config.kafka()))) {
            TailraceConfig config = withSecrets(shop);
            UUID done = insertEvent(stack, "sales.placed");
            sendDone(router, config, Topics.EVENTS, headers(done, "sales.placed", config.ceSource()));
            router.flush();
            try (HikariDataSource pool = ExecutorPool.open(
                            config.source(), Duration.ofSeconds(30), List.of(WorkerCounts.of(4, false)));
                    HikariDataSource closed = ExecutorPool.open(
                            config.source(), Duration.ofSeconds(30), List.of(WorkerCounts.of(4, false)))) {
                closed.close();
                try (SecretScrubber scrubber = new SecretScrubber(
                        config, closed, new ExecutorMetrics(registry, "shop", "commands", 1), Clock.systemUTC())) {
                    scrubber.start();
                    shop.awaitUntil(() -> lag() > 3);
                    assertThat(hasSecret(stack, done)).isTrue();
                }
                registry.clear();
                try (SecretScrubber next = new SecretScrubber(
                        config, pool, new ExecutorMetrics(registry, "shop", "commands", 1), Clock.systemUTC())) {
                    next.start();
                    shop.awaitUntil(() -> !hasSecret(stack, done) && lag() == 0);
                }
            }
        }
    }

    /** A constraint may require the value, or an application may lock the row for hours. Neither is an outage. */
    @Test
    void unscrubbableRowDoesNotBlockOthers(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection application = stack.connect();
                KafkaProducer<byte[], byte[]> router =
                        KafkaClients.producer(ClientSettings.producer(shop.config.kafka()))) {
            TailraceConfig config = withSecrets(shop);
            UUID refused = insertEvent(stack, "sales.refused");
            UUID locked = insertEvent(stack, "sales.locked");
            UUID behind = insertEvent(stack, "sales.behind");
            UUID full = insertEvent(stack, "sales.full");
            // Simulate a row that is too large for the remaining disk space.
            stack.execute(
                    "CREATE FUNCTION full_up() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$",
                    "CREATE TRIGGER full_up BEFORE UPDATE ON tailrace.outbox FOR EACH ROW"
                            + " WHEN (NEW.event_name = 'sales.full') EXECUTE FUNCTION full_up()");
            stack.execute("ALTER TABLE tailrace.outbox ADD CHECK"
                    + " (event_name <> 'sales.refused' OR payload->>'card' IS NOT NULL) NOT VALID");
            application.setAutoCommit(false);
            application.createStatement().execute("SELECT FROM tailrace.outbox WHERE id = '" + locked + "' FOR UPDATE");
            Map.of(full, "full", refused, "refused", locked, "locked", behind, "behind")
                    .forEach((id, name) ->
                            sendDone(router, config, Topics.EVENTS, headers(id, "sales." + name, config.ceSource())));
            router.flush();
            try (HikariDataSource pool =
                    ExecutorPool.open(config.source(), Duration.ofSeconds(30), List.of(WorkerCounts.of(4, false)))) {
                try (SecretScrubber first = new SecretScrubber(
                        config, pool, new ExecutorMetrics(registry, "shop", "commands", 1), Clock.systemUTC())) {
                    first.start();
                    shop.awaitUntil(() -> !hasSecret(stack, behind));
                    assertThat(hasSecret(stack, locked)).isTrue();
                    assertThat(hasSecret(stack, full)).isTrue();
                    assertThat(lag()).isPositive();
                    shop.awaitUntil(() -> refusals() == 1);
                }
                registry.clear();
                try (SecretScrubber next = new SecretScrubber(
                        config, pool, new ExecutorMetrics(registry, "shop", "commands", 1), Clock.systemUTC())) {
                    next.start();
                    application.commit();
                    stack.execute("DROP TRIGGER full_up ON tailrace.outbox");
                    shop.awaitUntil(() -> !hasSecret(stack, locked) && !hasSecret(stack, full) && lag() == 0);
                }
            }
            assertThat(hasSecret(stack, refused)).isTrue();
        }
    }

    /** A locked table costs each row its lock timeout, and a consumer that polls too late loses its partitions. */
    @Test
    @Tag("long")
    void lockedRowsAreRetriedInTurns(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                KafkaProducer<byte[], byte[]> router =
                        KafkaClients.producer(ClientSettings.producer(shop.config.kafka()))) {
            TailraceConfig config = withSecrets(shop);
            stack.execute(
                    "INSERT INTO tailrace.outbox (id, event_name, payload) SELECT lpad(n::text, 32, '0')::uuid,"
                            + " 'sales.placed', '{\"card\":4711}' FROM generate_series(1, 300) n",
                    "CREATE TABLE held AS SELECT id FROM tailrace.outbox",
                    "CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
                            + " IF NEW.id IN (TABLE public.held) THEN RAISE lock_not_available; END IF; RETURN NEW; END $$",
                    "CREATE TRIGGER hold BEFORE UPDATE ON tailrace.outbox FOR EACH ROW EXECUTE FUNCTION hold()");
            for (int n = 1; n <= 300; n++) {
                UUID id = UUID.fromString("0-0-0-0-" + n);
                sendDone(router, config, Topics.EVENTS, headers(id, "sales.placed", config.ceSource()));
            }
            router.flush();
            List<AtomicInteger> failures = new CopyOnWriteArrayList<>();
            try (HikariDataSource pool = ExecutorPool.open(
                            config.source(), Duration.ofSeconds(30), List.of(WorkerCounts.of(4, false)));
                    SecretScrubber scrubber = new SecretScrubber(
                            config,
                            countingRollbacks(pool, failures),
                            new ExecutorMetrics(registry, "shop", "commands", 1),
                            Clock.systemUTC())) {
                scrubber.start();
                shop.awaitUntil(
                        () -> failures.stream().mapToInt(AtomicInteger::get).sum() > 900);
                // Each row fails once, after the batch as a whole has failed.
                assertThat(failures).extracting(AtomicInteger::get).allMatch(count -> count <= 201);

                UUID last = UUID.fromString("0-0-0-0-300");
                stack.execute("DELETE FROM held WHERE id = '" + last + "'");
                shop.awaitUntil(() -> !hasSecret(stack, last));
            }
        }
    }

    /** No router runs, so only the completion can erase them. */
    @Test
    void externalHandlersSuccessErasesSecrets(Stack stack) throws Exception {
        RedactConfig secrets = new RedactConfig(Map.of(), Map.of("*", List.of("n")), RedactConfig.Scrub.ON_DONE);
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            ExternalHandler call = ExternalHandler.of("call", Object.class, (_, _) -> Result.success());
            shop.executor(withSecrets(shop).with(secrets), registry, call);

            assertThat(shop.awaitStatus(shop.sendDue("call", "k"), "COMPLETED"))
                    .containsEntry("claim_token", null)
                    .containsEntry("payload", "{\"n\": null}");
        }
    }

    @Test
    void commandCompletesEvenIfScrubIsRejected(Stack stack) throws Exception {
        RedactConfig secrets = new RedactConfig(Map.of(), Map.of("*", List.of("n")), RedactConfig.Scrub.ON_DONE);
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("ALTER TABLE tailrace.internal_command ADD CHECK (payload->>'n' IS NOT NULL) NOT VALID");
            withSecrets(shop);
            shop.executor(shop.config.with(secrets), registry, EffectHandlers.succeeding("charge"));
            UUID id = shop.sendDue("charge", "k");
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(refusals()).isEqualTo(1);
        }
    }

    /** The server's DETAIL quotes a truncated row, in which masking could miss part of a secret. */
    @Test
    void storedConstraintErrorOmitsRowContent(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("ALTER TABLE tailrace.internal_command ADD CHECK (status <> 'COMPLETED') NOT VALID");
            shop.executor(EffectHandlers.succeeding("charge"));
            UUID id = shop.sendDue("charge", "k");
            shop.awaitUntil(() ->
                    shop.count("SELECT count(*) FROM tailrace.internal_command WHERE last_error IS NOT NULL") == 1);
            assertThat(shop.row(id).get("last_error"))
                    .contains("violates check constraint")
                    .doesNotContain("Failing row", "\"n\"");
        }
    }

    /** Also creates the router's topics. */
    private static TailraceConfig withSecrets(ExecutorFixture shop) {
        try (Admin admin = shop.stack.admin()) {
            new TopicProvisioner(admin, shop.stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(shop.config.topicNames(), shop.config.topics()).all(List.of()));
        }
        return shop.config.with(SECRETS);
    }

    /** Returns a view of the pool that adds a counter for each connection that it hands out. */
    private static DataSource countingRollbacks(DataSource pool, List<AtomicInteger> counters) {
        ClassLoader loader = ScrubberTest.class.getClassLoader();
        return (DataSource) Proxy.newProxyInstance(loader, new Class<?>[] {DataSource.class}, (_, _, _) -> {
            Connection connection = pool.getConnection();
            AtomicInteger rollbacks = new AtomicInteger();
            counters.add(rollbacks);
            return Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class}, (_, method, arguments) -> {
                rollbacks.addAndGet(method.getName().equals("rollback") ? 1 : 0);
                try {
                    return method.invoke(connection, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getTargetException();
                }
            });
        });
    }

    private double refusals() {
        return registry.find("tailrace.executor.scrub.refused.rows").counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    private double lag() {
        return registry.get("tailrace.executor.scrub.lag")
                .tag("source", "shop")
                .gauge()
                .value();
    }

    private static Headers headers(UUID id, String name, String source) {
        return Headers.builder()
                .put(HeaderName.CE_ID, id.toString())
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, source)
                .put(HeaderName.KIND, RecordKind.DONE.text())
                .put(HeaderName.SEQ, "1:0")
                .build();
    }

    /** Uses a single partition, so that the records arrive in one poll. */
    private static void sendDone(
            KafkaProducer<byte[], byte[]> router, TailraceConfig config, String channel, Headers headers) {
        var _ = router.send(new ProducerRecord<>(
                config.topicNames().retry(channel),
                0,
                headers.text(HeaderName.CE_ID).orElseThrow().getBytes(StandardCharsets.UTF_8),
                (byte @Nullable []) null,
                KafkaHeaders.toKafka(headers)));
    }

    private static UUID insertEvent(Stack stack, String name) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('" + id + "', '" + name
                + "', '{\"card\":4711}')");
        return id;
    }

    private static UUID insertCommand(Stack stack, String status) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("INSERT INTO tailrace.internal_command (id, command_name, status, payload) VALUES ('" + id
                + "', 'charge', '" + status + "', '{\"card\":4711}')");
        return id;
    }

    private static long insertUncommitted(Connection writer, UUID id) throws SQLException {
        try (ResultSet row = writer.createStatement()
                .executeQuery(
                        "INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('" + id
                                + "', 'sales.placed', '{\"card\":4711}') RETURNING pg_current_xact_id()::text::bigint & 4294967295")) {
            row.next();
            return row.getLong(1);
        }
    }

    private static boolean hasSecret(Stack stack, UUID id) {
        try (Connection connection = stack.connect();
                ResultSet rows = connection
                        .createStatement()
                        .executeQuery("SELECT count(*) FROM (SELECT id, payload FROM tailrace.outbox UNION ALL"
                                + " SELECT id, payload FROM tailrace.internal_command) t WHERE id = '" + id
                                + "' AND payload::text LIKE '%4711%'")) {
            rows.next();
            return rows.getInt(1) == 1;
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}
