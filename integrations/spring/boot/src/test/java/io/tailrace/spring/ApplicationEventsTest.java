package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.client.Event;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.OriginProvider;
import io.tailrace.client.Outbox;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.record.Origin;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.samples.petclinic.Clinic;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListener;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.event.TransactionalEventListenerFactory;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/** Typed events that are published in Spring's way, also by applications that write them to the outbox themselves. */
@RealParts
class ApplicationEventsTest {
    private static final String BOTH_SETTINGS = "tailrace.forwarded-events.*tailrace.application-events";
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    private final HikariDataSource pool = new HikariDataSource();
    private final DataSourceTransactionManager manager = new DataSourceTransactionManager(pool);
    private final JdbcTemplate jdbc = new JdbcTemplate(pool);
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final Logger logger = Logger.getLogger(TypedEventListener.class.getName());
    private TailraceTemplate tailrace;

    @TailraceEvent("sales.placed")
    record Placed(@OrderingKey String order, int step) {}

    @TailraceEvent("sales.filtered")
    record Filtered(int step) {}

    @TailraceEvent("sales.renamed")
    record Renamed(int step) {}

    @TailraceEvent("sales.answered")
    record Answered(int step) {}

    @TailraceEvent("sales.checked")
    record Checked(@OrderingKey String order, int step) {}

    @TailraceEvent("sales.base")
    static class Base {}

    @TailraceEvent("sales.unwritable")
    static class Unwritable {
        public int getStep() {
            throw new IllegalStateException("not loaded");
        }
    }

    @TailraceCommand("ship")
    record Ship(int order) {}

    record Listeners(TailraceTemplate tailrace, PlatformTransactionManager manager, ApplicationEventPublisher events) {
        @EventListener
        void on(Filtered event) {
            if (event.step() > 0) {
                tailrace.publish(event);
            }
        }

        @TransactionalEventListener
        void on(Renamed event) {
            new TransactionTemplate(manager, new DefaultTransactionDefinition(Propagation.REQUIRES_NEW.value()))
                    .executeWithoutResult(_ -> tailrace.publish(
                            Event.of("sales.other").json(tailrace.toJson(event)).header("by", "own")));
        }

        @EventListener
        void on(Answered event) {
            tailrace.publish(placed(event.step() + 1));
        }

        @EventListener
        void on(Placed event) {}

        @EventListener
        void on(Checked event) {
            if (event.step() > 100) {
                tailrace.publish(Event.of("fraud.suspected").key(event.order()).header("by", "fraud"));
            }
        }

        @KafkaListener(topics = "sales")
        void consume(List<Placed> received) {
            received.forEach(events::publishEvent);
        }

        private static Placed placed(int step) {
            return new Placed("o-1", step);
        }
    }

    @TailraceEvent("sales.delegated")
    record Delegated(int step) {}

    @TailraceEvent("sales.inserted")
    record Inserted(int step) {}

    interface Port {
        void send(Object event);
    }

    record Adapter(TailraceTemplate tailrace) implements Port {
        @Override
        public void send(Object event) {
            tailrace.publish(Event.of("sales.other").json(tailrace.toJson(event)));
        }
    }

    static class Inserting {
        static void insert(DataSource pool, int step) {
            new JdbcTemplate(pool)
                    .update("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.inserted', '{\"step\": "
                            + step + "}')");
        }
    }

    static class Indirect extends Inserting {
        private final Port port;
        private final DataSource pool;

        Indirect(Port port, DataSource pool) {
            this.port = port;
            this.pool = pool;
        }

        @EventListener
        void on(Delegated event) {
            port.send(event);
        }

        @EventListener
        void on(Inserted event) {
            insert(pool, event.step());
        }

        @EventListener
        void on(Answered event) {
            port.send(placed(0));
        }
    }

    @EnableAsync
    static class Background {
        private final Port port;

        Background(Port port) {
            this.port = port;
        }

        @Async
        @TransactionalEventListener
        public void on(Placed event) {
            port.send(event);
        }

        @Async
        public void runJob() {
            port.send(placed(1));
        }
    }

    @BeforeEach
    void open(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        pool.setJdbcUrl(stack.jdbcUrl());
        pool.setMinimumIdle(1);
        logger.setFilter(line -> line.getLevel().equals(Level.WARNING) && warnings.add(line.getMessage()));
        start(context);
        tailrace = context.getBean(TailraceTemplate.class);
    }

    private void start(AnnotationConfigApplicationContext context) {
        context.registerBean(TransactionalEventListenerFactory.class);
        context.registerBean(DataSource.class, () -> pool);
        context.registerBean(PlatformTransactionManager.class, () -> manager);
        context.registerBean(JsonMapper.class, () -> JsonMapper.shared());
        context.registerBean(OriginProvider.class, () -> () -> new Origin(TENANT.get(), null, null, null, null, null));
        context.register(TailraceTemplateTest.Application.class, Listeners.class);
        context.refresh();
    }

    @AfterEach
    void close() {
        logger.setFilter(null);
        context.close();
    }

    @Test
    void eventsKeepTheirOrderAndOriginAndFollowTheTransaction() {
        commit(() -> {
            TENANT.set("north");
            context.publishEvent(placed(1));
            TENANT.remove();
            context.publishEvent(placed(2));
            tailrace.publish(placed(3));
            context.publishEvent(placed(4));
            context.publishEvent(placed(4));
        });
        assertThat(takeRows()).containsExactly("1 north", "2", "3", "4", "4");

        rollBack(Propagation.REQUIRED, () -> context.publishEvent(placed(0)));
        commit(() -> {
            rollBack(Propagation.NESTED, () -> context.publishEvent(placed(0)));
            context.publishEvent(placed(2));
            commit(() -> context.publishEvent(placed(1)));
            rollBack(Propagation.NESTED, () -> {
                context.publishEvent(placed(0));
                tailrace.publish(placed(3));
            });
            context.publishEvent(placed(3));
        });
        assertThat(takeRows()).containsExactly("1", "2", "3");
    }

    @Test
    void callingBothWritesOneRow() {
        Outbox outbox = context.getBean(TailraceClient.class).outbox();
        Placed reused = placed(5);
        commit(() -> {
            context.publishEvent(placed(1));
            forward(placed(1));
            forward(placed(2));
            context.publishEvent(placed(2));
            context.publishEvent(placed(3));
            context.publishEvent(placed(4));
            jdbc.execute((Connection connection) -> outbox.publish(connection, placed(4)));
            tailrace.publish(placed(3));
            context.publishEvent(reused);
        });
        commit(() -> tailrace.publish(reused));
        assertThat(takeRows()).containsExactly("1 own", "2 own", "3", "4", "5", "5");
    }

    @Test
    void forwardingListenersWriteOneRowInEveryPhase() {
        assertThat(rowsWith(ApplicationListener.forPayload(this::forward))).containsExactly("1 own", "2 own");
        assertThat(rowsWith(in(TransactionPhase.BEFORE_COMMIT, this::forward))).containsExactly("1 own", "2 own");
        assertThat(rowsWith(in(TransactionPhase.AFTER_COMMIT, _ -> {}))).containsExactly("1", "2");

        List<UUID> ids = new ArrayList<>();
        Consumer<Object> separately = event -> commit(() -> {
            ids.add(tailrace.publish(event));
            assertThat(jdbc.queryForList("SELECT id FROM tailrace.outbox", UUID.class))
                    .contains(ids.get(ids.size() - 1));
        });
        Consumer<Object> onAnotherThread =
                event -> CompletableFuture.runAsync(() -> separately.accept(event), task -> new Thread(task).start())
                        .join();
        Consumer<Object> retried = event -> {
            rollBack(Propagation.REQUIRES_NEW, () -> tailrace.publish(event));
            separately.accept(event);
        };
        Consumer<Object> builtByHand =
                event -> separately.accept(Event.of("sales.placed").json(tailrace.toJson(event)));
        for (Consumer<Object> forwarder : List.of(separately, onAnotherThread, retried, builtByHand)) {
            assertThat(rowsWith(ApplicationListener.forPayload(forwarder))).containsExactly("1", "2");
            assertThat(rowsWith(in(TransactionPhase.AFTER_COMMIT, forwarder))).containsExactly("1", "2");
        }
        assertThat(ids).hasSize(16).doesNotHaveDuplicates();

        context.addApplicationListener(in(TransactionPhase.AFTER_ROLLBACK, separately));
        rollBack(Propagation.REQUIRED, () -> {
            context.publishEvent(placed(1));
            tailrace.publish(placed(2));
        });
        assertThat(takeRows()).containsExactly("1");
    }

    @Test
    void onlyTheSettingLetsAListenerDecideAlone() {
        List<Object> events = List.of(new Filtered(0), new Filtered(1), new Renamed(2), new Answered(3), placed(5));
        commit(() -> events.forEach(context::publishEvent));
        assertThat(takeRows()).containsExactlyInAnyOrder("0", "1", "2", "2 own", "3", "4", "5");
        assertThat(warnings)
                .anyMatch(line -> line.matches(".*sales.filtered.*tailrace.forwarded-events.*"))
                .anyMatch(line -> line.matches(".*sales.renamed.*tailrace.forwarded-events.*"));

        try (var stated = new AnnotationConfigApplicationContext()) {
            TestPropertyValues.of("tailrace.forwarded-events=sales.filtered,sales.renamed")
                    .applyTo(stated);
            start(stated);
            commit(() -> events.forEach(stated::publishEvent));
            assertThat(takeRows()).containsExactlyInAnyOrder("1", "2 own", "3", "4", "5");
        }
    }

    @Test
    void aListenerAlsoForwardsThroughAnotherBeanOrWithSql() {
        try (var indirect = new AnnotationConfigApplicationContext()) {
            TestPropertyValues.of("tailrace.forwarded-events=sales.delegated").applyTo(indirect);
            indirect.register(Adapter.class, Indirect.class);
            start(indirect);
            commit(() ->
                    List.of(new Delegated(1), new Inserted(2), new Answered(3)).forEach(indirect::publishEvent));
            assertThat(takeRows()).containsExactlyInAnyOrder("0", "1", "2", "3", "4");
        }
    }

    @Test
    void anUnrelatedListenerCostsNoRow() {
        commit(() -> List.of(new Checked("o-1", 1), new Checked("o-1", 1_000)).forEach(context::publishEvent));
        assertThat(takeRows()).containsExactly("1", "1000", "fraud");
    }

    @Test
    void aListenersSimilarRowIsRefusedUntilASettingDecides() {
        Consumer<Object> enriched = event -> tailrace.publish(rebuilt(event, ", \"more\": true"));
        Consumer<Object> shortened = event -> jdbc.update(
                "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.placed', json_build_object('step', ?))",
                ((Placed) event).step());
        List<Throwable> caught = new ArrayList<>();
        for (Consumer<Object> similar : List.of(enriched, shortened)) {
            assertRefused(ApplicationListener.forPayload(similar), BOTH_SETTINGS);
            assertRefused(in(TransactionPhase.BEFORE_COMMIT, similar), BOTH_SETTINGS);
            assertRefused(
                    in(
                            TransactionPhase.BEFORE_COMMIT,
                            event -> caught.add(catchThrowable(() -> similar.accept(event)))),
                    BOTH_SETTINGS);
            with("tailrace.application-events=true", stated -> {
                stated.addApplicationListener(ApplicationListener.forPayload(similar));
                commit(() -> stated.publishEvent(placed(1)));
                assertThat(takeRows()).hasSize(2);
            });
            with("tailrace.forwarded-events=sales.placed", listed -> {
                listed.addApplicationListener(ApplicationListener.forPayload(similar));
                commit(() -> listed.publishEvent(placed(1)));
                assertThat(takeRows()).hasSize(1);
            });
        }
        assertThat(rowsWith(in(TransactionPhase.AFTER_COMMIT, event -> commit(() -> tailrace.publish(plainly(event))))))
                .containsExactly("1", "2");

        assertThat(rowsWith(ApplicationListener.forPayload(_ -> tailrace.publish(new Placed("child", 9)))))
                .containsExactlyInAnyOrder("1", "2", "9", "9");
        context.addApplicationListener(ApplicationListener.forPayload(event -> {
            if (event instanceof String) {
                enriched.accept(placed(2));
            }
        }));
        commit(() -> List.of(placed(1), "another event").forEach(context::publishEvent));
        assertThat(takeRows()).containsExactly("1", "2 own");
    }

    @Test
    void aListenersNextEventOfTheTypeOrItsNewerVersionCostsNoRow() {
        assertThat(rowsWith(ApplicationListener.forPayload(_ -> forward(placed(9)))))
                .containsExactly("1", "9 own", "2", "9 own");
        assertThat(rowsWith(ApplicationListener.forPayload(
                        event -> tailrace.publish(rebuilt(event, "").version(2)))))
                .containsExactly("1", "1 own", "2", "2 own");

        @TailraceEvent("sales.noted")
        record Noted(int step, Optional<String> note) {}
        context.addApplicationListener(
                ApplicationListener.forPayload(_ -> forward(new Noted(1, Optional.of("filled")))));
        assertRefused(() -> commit(() -> context.publishEvent(new Noted(1, Optional.empty()))), BOTH_SETTINGS);
    }

    @Test
    void anAsyncListenerMayRebuildTheEvent() {
        List<Runnable> tasks = new ArrayList<>();
        try (var async = new AnnotationConfigApplicationContext()) {
            async.registerBean("taskExecutor", Executor.class, () -> task -> tasks.add(0, task));
            async.registerBean(Port.class, () -> event -> commit(() -> tailrace.publish(plainly(event))));
            async.register(Background.class);
            start(async);
            commit(() -> List.of(placed(1), placed(1), placed(2)).forEach(async::publishEvent));
            async.getBean(Background.class).runJob();
            onAnotherThread(tasks.remove(0));
            assertThat(takeRows()).containsExactly("1", "1", "2", "1");
            assertThat(tasks).hasSize(3);
            tasks.forEach(ApplicationEventsTest::onAnotherThread);
            assertThat(takeRows()).isEmpty();
        }
    }

    @Test
    void sqlBeforeTheCommitMayForwardMoreThanTheDatabaseNotes() {
        @TailraceEvent("sales.large")
        record Large(int step, String text) {}
        context.addApplicationListener(in(
                TransactionPhase.BEFORE_COMMIT,
                event -> jdbc.update(
                        "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.large', ?::json)",
                        tailrace.toJson(event))));
        commit(() -> IntStream.range(0, 40).forEach(step -> context.publishEvent(new Large(step, "x".repeat(10_000)))));
        assertThat(takeRows()).hasSize(40);
    }

    @Test
    void oneStatementThatForwardsMoreThanTheDatabaseNotesIsRefused() {
        @TailraceEvent("sales.large")
        record Large(int step, String text) {}
        List<Object> collected = new ArrayList<>();
        context.addApplicationListener(ApplicationListener.forPayload(collected::add));
        Runnable forwardAtOnce = () -> {
            IntStream.range(0, 40).forEach(step -> context.publishEvent(new Large(step, "x".repeat(10_000))));
            jdbc.update(
                    "INSERT INTO tailrace.outbox (event_name, payload) SELECT 'sales.large', json_array_elements(?::json)",
                    tailrace.toJson(collected));
        };
        assertRefused(() -> commit(forwardAtOnce), BOTH_SETTINGS);
    }

    @Test
    void aListenerIsWarnedOfBecauseItMayForwardUnseen() {
        commit(() -> context.publishEvent(placed(1)));
        assertThat(takeRows()).containsExactly("1");
        assertThat(warnings).anyMatch(line -> line.matches(".*sales.placed.*listeners.*tailrace.forwarded-events.*"));
    }

    @Test
    void anEventOfAFailedTransactionReachesItsListeners() {
        List<Object> heard = new ArrayList<>();
        context.addApplicationListener(in(TransactionPhase.AFTER_ROLLBACK, heard::add));
        rollBack(Propagation.REQUIRED, () -> {
            assertThatThrownBy(() -> jdbc.execute("SELECT 1 / 0")).hasMessageContaining("zero");
            context.publishEvent(placed(1));
        });
        assertThat(heard).containsExactly(placed(1));
    }

    @Test
    void theSettingTruePairsOnlyEqualEvents() {
        try (var always = new AnnotationConfigApplicationContext()) {
            TestPropertyValues.of("tailrace.application-events=true").applyTo(always);
            start(always);
            commit(() -> List.of(new Filtered(0), new Filtered(1)).forEach(always::publishEvent));
            assertThat(takeRows()).containsExactlyInAnyOrder("0", "1");

            always.addApplicationListener(ApplicationListener.forPayload(_ -> tailrace.publish(placed(2))));
            commit(() -> always.publishEvent(placed(1)));
            assertThat(takeRows()).containsExactly("1", "2");
        }
    }

    @Test
    void sqlForwardsAnEqualEvent() {
        Consumer<Object> insert = event -> jdbc.update("""
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload, headers)
                VALUES ('sales.placed', 'o-1', ?::json, '{"by": "own"}')""", tailrace.toJson(event));
        assertThat(rowsWith(in(TransactionPhase.BEFORE_COMMIT, insert))).containsExactly("1 own", "2 own");
        assertThat(rowsWith(ApplicationListener.forPayload(event -> jdbc.queryForList(
                        "SELECT tailrace.emit('sales.placed', 'o-1', ?::json)", tailrace.toJson(event)))))
                .isEmpty();

        commit(() -> {
            context.publishEvent(placed(1));
            rollBack(Propagation.NESTED, () -> insert.accept(placed(1)));
            insert.accept(placed(2));
            context.publishEvent(placed(2));
            context.publishEvent(placed(2));
        });
        assertThat(takeRows()).containsExactlyInAnyOrder("1", "2 own", "2");

        context.addApplicationListener(ApplicationListener.forPayload(insert));
        commit(() -> IntStream.range(0, 250).forEach(step -> context.publishEvent(placed(step))));
        assertThat(takeRows()).hasSize(250).allMatch(row -> row.endsWith("own"));
    }

    @Test
    void aForwarderThatComesAfterAnotherRowOfTheKeyIsPairedOrRefused() {
        context.addApplicationListener(ApplicationListener.forPayload(
                _ -> tailrace.publish(Event.of("trail.logged").key("o-1").header("by", "audit"))));
        assertThat(rowsWith(ApplicationListener.forPayload(tailrace::publish)))
                .containsExactly("1", "audit", "2", "audit");

        assertRefused(ApplicationListener.forPayload(this::forward), "would be lost.*tailrace.forwarded-events");
        assertRefused(
                in(
                        TransactionPhase.BEFORE_COMMIT,
                        event -> jdbc.update(
                                "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.placed', ?::json)",
                                tailrace.toJson(event))),
                "would double.*tailrace.forwarded-events");
    }

    @Test
    void headersThatComeAfterTheCommitAreRefusedAtEachAttempt() {
        List<Throwable> refusals = new ArrayList<>();
        Consumer<Object> attempt = event -> refusals.add(catchThrowable(() -> commit(() -> forward(event))));
        assertThat(rowsWith(in(TransactionPhase.AFTER_COMMIT, attempt.andThen(attempt))))
                .containsExactly("1", "2");
        assertThat(refusals)
                .hasSize(4)
                .allSatisfy(refusal -> assertThat(refusal).hasMessageContaining("would be lost"));
    }

    @Test
    void throwsWithoutATransactionThatCanWrite() {
        Runnable publish = () -> context.publishEvent(placed(1));
        assertRefused(publish, "No transaction.*sales.placed to tailrace.forwarded-events");
        assertRefused(publish, "No transaction");

        TransactionTemplate reading = transaction(Propagation.REQUIRED);
        reading.setReadOnly(true);
        assertRefused(() -> reading.executeWithoutResult(_ -> publish.run()), "read-only");

        List<Throwable> afterCommit = new ArrayList<>();
        context.addApplicationListener(
                in(TransactionPhase.AFTER_COMMIT, _ -> afterCommit.add(catchThrowable(publish::run))));
        commit(() -> context.publishEvent("not typed"));
        assertThat(afterCommit).singleElement().asString().contains("already ended");
    }

    @Test
    void throwsForWhatIsNoEventOrMayHaveBeenReceived() {
        assertRefused(() -> commit(() -> context.publishEvent(new Base() {})), "Only its supertype");
        assertRefused(() -> commit(() -> context.publishEvent(new Ship(1))), "TailraceTemplate.schedule");
        assertRefused(() -> commit(() -> context.getBean(Listeners.class).consume(List.of(placed(1)))), BOTH_SETTINGS);
        with("tailrace.application-events=true", stated -> {
            commit(() -> stated.getBean(Listeners.class).consume(List.of(placed(1))));
            assertThat(takeRows()).containsExactly("1");
        });
        context.registerBean("second", TailraceTemplate.class, () -> tailrace);
        assertRefused(() -> commit(() -> context.publishEvent(placed(1))), "@Primary");
    }

    @Test
    void doesNotThrowForAListedNameOrAnObjectThatHasItsRow() {
        with("tailrace.forwarded-events=sales.placed,sales.base,ship", listed -> {
            List.of(placed(1), new Base() {}, new Ship(1)).forEach(listed::publishEvent);
            commit(() -> listed.getBean(Listeners.class).consume(List.of(placed(1))));
        });
        assertThat(takeRows()).isEmpty();

        Placed written = placed(1);
        Placed undone = placed(2);
        commit(() -> {
            Ship ship = new Ship(1);
            tailrace.schedule(ship);
            context.publishEvent(ship);
            tailrace.publish(written);
        });
        rollBack(Propagation.REQUIRED, () -> tailrace.publish(undone));
        context.publishEvent(written);
        assertThat(takeRows()).containsExactly("1");
        assertRefused(() -> context.publishEvent(written), "No transaction");
        assertRefused(() -> context.publishEvent(undone), "No transaction");
    }

    @Test
    void anExceptionThatTheMulticasterSwallowsFailsTheCommit() {
        var multicaster = context.getBean(SimpleApplicationEventMulticaster.class);
        multicaster.setErrorHandler(_ -> {});
        multicaster.setTaskExecutor(_ -> {});
        for (Object event : List.of(new Ship(1), new Unwritable())) {
            assertRefused(
                    () -> commit(() -> {
                        tailrace.publish(placed(1));
                        context.publishEvent(event);
                    }),
                    "cannot commit");
        }
        commit(() -> {
            context.publishEvent(placed(1));
            rollBack(Propagation.NESTED, () -> context.publishEvent(new Ship(1)));
        });
        assertThat(takeRows()).containsExactly("1");
    }

    @Test
    void seesConsumersInAPackageThatBeginsLikeSprings() {
        context.registerBean(Clinic.Relay.class);
        assertRefused(
                () -> commit(() -> context.getBean(Clinic.Relay.class).consume(new Clinic.Booked(1))), BOTH_SETTINGS);
    }

    @Test
    void seesListenersInAPackageThatBeginsLikeSprings() {
        try (var clinic = new AnnotationConfigApplicationContext()) {
            clinic.register(Clinic.class);
            clinic.registerBean(Clinic.Forwarder.class, () -> new Clinic.Forwarder(jdbc));
            start(clinic);
            commit(() -> clinic.publishEvent(new Clinic.Booked(1)));
            assertThat(takeRows()).containsExactly("1");
        }
    }

    @Test
    void aPayloadThatJsonbRefusesDoesNotAbortThePairing() {
        commit(() -> {
            context.publishEvent(placed(1));
            jdbc.queryForList(
                    "SELECT tailrace.emit('sales.placed', 'o-1', ?::json)", "{\"order\": \"\\u0000\\ud800\"}");
        });
        assertThat(takeRows()).containsExactly("1");
    }

    @Test
    void equalEventsOfTwoTenantsAreTwoEvents() {
        Placed shared = placed(2);
        commit(() -> {
            TENANT.set("north");
            tailrace.publish(placed(1));
            context.publishEvent(shared);
            TENANT.set("south");
            context.publishEvent(placed(1));
            tailrace.publish(shared);
            TENANT.remove();
        });
        assertThat(takeRows()).containsExactly("1 north", "2 north", "1 south", "2 south");
    }

    @Test
    void batchesTakeRecords() {
        commit(() -> {
            context.publishEvent(placed(1));
            assertThat(tailrace.publishAll(List.of(placed(2), placed(1), placed(3))))
                    .hasSize(3)
                    .doesNotHaveDuplicates();
            assertThat(tailrace.scheduleAll(List.of(new Ship(1), new Ship(2)), Duration.ofHours(1)))
                    .hasSize(2);
        });
        assertThat(takeRows()).containsExactly("1", "2", "3");
    }

    @Test
    void failedInsertRollsTheTransactionBack() {
        jdbc.execute("ALTER TABLE tailrace.outbox ADD CONSTRAINT refused CHECK (ordering_key <> 'bad')");
        assertThatThrownBy(() -> commit(() -> {
                    tailrace.publish(placed(1));
                    context.publishEvent(new Placed("bad", 2));
                }))
                .hasMessageContaining("refused");
        assertThat(takeRows()).isEmpty();
    }

    private static Placed placed(int step) {
        return new Placed("o-1", step);
    }

    private static void onAnotherThread(Runnable work) {
        CompletableFuture.runAsync(work, task -> new Thread(task).start()).join();
    }

    private static Event rebuilt(Object event, String moreFields) {
        return plainly(event, moreFields).header("by", "own");
    }

    private static Event plainly(Object event) {
        return plainly(event, "");
    }

    private static Event plainly(Object event, String moreFields) {
        return Event.of("sales.placed")
                .key("o-1")
                .json("{\"order\": \"o-1\", \"step\": " + ((Placed) event).step() + moreFields + "}");
    }

    private static ApplicationListener<?> in(TransactionPhase phase, Consumer<Object> listener) {
        return TransactionalApplicationListener.forPayload(phase, listener);
    }

    private void forward(Object event) {
        tailrace.publish(tailrace.event(event).header("by", "own"));
    }

    private List<String> rowsWith(ApplicationListener<?> listener) {
        context.addApplicationListener(listener);
        try {
            commit(() -> List.of(placed(1), placed(2)).forEach(context::publishEvent));
        } finally {
            context.removeApplicationListener(listener);
        }
        return takeRows();
    }

    private void assertRefused(ApplicationListener<?> listener, String pattern) {
        assertRefused(() -> rowsWith(listener), pattern);
    }

    private void assertRefused(Runnable call, String pattern) {
        assertThatThrownBy(call::run).message().containsPattern(pattern);
        assertThat(takeRows()).isEmpty();
    }

    private void with(String setting, Consumer<AnnotationConfigApplicationContext> test) {
        // Closing it would close the pool.
        var other = new AnnotationConfigApplicationContext();
        TestPropertyValues.of(setting).applyTo(other);
        start(other);
        test.accept(other);
    }

    private void commit(Runnable work) {
        transaction(Propagation.REQUIRES_NEW).executeWithoutResult(_ -> work.run());
    }

    private void rollBack(Propagation propagation, Runnable work) {
        transaction(propagation).executeWithoutResult(status -> {
            work.run();
            status.setRollbackOnly();
        });
    }

    private TransactionTemplate transaction(Propagation propagation) {
        return new TransactionTemplate(manager, new DefaultTransactionDefinition(propagation.value()));
    }

    private List<String> takeRows() {
        return jdbc.query("""
                WITH taken AS (DELETE FROM tailrace.outbox RETURNING ctid AS place, *)
                SELECT concat_ws(' ', payload->>'step', headers->>'by', tenant_id) FROM taken ORDER BY occurred_at, place""", (row, _) -> row.getString(1));
    }
}
