package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.status.StallWatch;
import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.SteeredHandlers;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.MetricsReference;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that an executor which can work names what keeps rows from it, with no more than an executor's grants. */
@RealParts
@Tag("long")
class StallsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final String GRANTS = """
            CREATE ROLE %1$s LOGIN;
            GRANT USAGE ON SCHEMA tailrace TO %1$s;
            GRANT SELECT ON tailrace.internal_command, tailrace.delivery, tailrace.pause TO %1$s;
            GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO %1$s""";

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final SteeredHandlers handlers = new SteeredHandlers(EffectHandler.NAME, _ -> false);
    private final Logger logger = (Logger) LoggerFactory.getLogger(StallWatch.class.getPackageName());
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void listen() {
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.setLevel(null);
        logger.detachAppender(log);
    }

    @Test
    void namesMissingPartsAndAnInvalidSchedule(Stack stack) throws Exception {
        TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            stack.execute(
                    "SELECT tailrace.declare_schedule('digest', 'shop.work', '0 0 * * *', zone => 'Europe/Unknown')");
            Part executor = watched(pipeline, Clock.systemUTC());

            awaitDetail(executor, "tailrace run engine", "tailrace run router", "Schedule digest does not run");
            await().atMost(TIMEOUT).until(() -> executor.health().isReady());
            assertThat(stalls("part-down")).isEqualTo(2);
            assertThat(stalls("schedule-stalled")).isEqualTo(1);
            MetricsReference.assertListed("Stalls", registry);

            stack.execute("SELECT tailrace.remove_schedule('digest')");
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(executor.health().detail()).isEmpty());
            assertThat(stalls("part-down")).isZero();
            assertThat(levelsOfLines("Router is not running")).containsExactly(Level.WARN, Level.INFO);
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void namesTheSessionThatLocksACommandOrAnEvent(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.route("sales.*")
                                .subscription(BillingHandler.BILLING, "sales.*")
                                .with("executor.handler-timeout", "270s"));
                Connection session = stack.connect()) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            handlers.set("slow", SteeredHandlers.Behaviour.HOLD);
            UUID running = app.insertCommand("slow", "{\"n\":0}");
            UUID command = app.insertCommand("a", "{\"n\":1}");
            UUID event = UUID.randomUUID();
            session.setAutoCommit(false);
            Sql.run(session, "SELECT FROM tailrace.internal_command WHERE id = ? FOR UPDATE", command);
            Sql.run(session, "SELECT tailrace.begin_delivery('billing', ?)", event);
            String pid = "pid " + Sql.one(session, "SELECT pg_backend_pid()", row -> row.getInt(1));
            // To this clock, every row is late at once.
            Part executor = watched(pipeline, Clock.offset(Clock.systemUTC(), Duration.ofMinutes(2)));
            await().atMost(TIMEOUT).until(() -> executor.health().isReady());
            stack.execute(("INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload)"
                            + " VALUES ('%s', 'sales.placed', 'b', '{\"n\":2}')")
                    .formatted(event));

            awaitDetail(executor, "Executor waits for a locked row", command.toString(), pid);
            awaitDetail(executor, "Subscription billing waits for a locked row", event.toString());
            assertThat(stalls("no-progress")).isPositive();

            session.rollback();
            await().atMost(TIMEOUT).until(() -> app.effects().size() == 2);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(executor.health().detail()).isEmpty());
            assertThat(levelsOfLines("Executor waits for a locked row")).containsExactly(Level.WARN, Level.INFO);
            assertThat(levelsOfLines("locked the command shop.work " + running)).isEmpty();
            handlers.release();
        }
    }

    private Part watched(TestPipeline pipeline, Clock clock) throws Exception {
        String role = pipeline.stack().database() + "_executor";
        pipeline.stack().execute(GRANTS.formatted(role));
        TailraceConfig config = pipeline.config(settings -> settings.with("source.user", role));
        Part executor = new StallWatch(
                pipeline.newExecutor(handlers.handlers()), config, registry, clock, Duration.ofMillis(500));
        pipeline.launch(PipelineStage.EXECUTOR, executor);
        return executor;
    }

    private static void awaitDetail(Part executor, String... texts) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(executor.health().detail()).contains(texts));
    }

    private double stalls(String kind) {
        return registry.get("tailrace.stalls").tag("kind", kind).gauge().value();
    }

    private List<Level> levelsOfLines(String text) {
        return log.list.stream()
                .filter(line -> line.getFormattedMessage().contains(text))
                .map(ILoggingEvent::getLevel)
                .toList();
    }
}
