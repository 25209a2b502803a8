package io.tailrace.modulith;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.ExternalizationMode;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.config.EventPublicationAutoConfiguration;
import org.springframework.modulith.events.support.EventExternalizerModuleListener;
import org.springframework.samples.petclinic.VisitBooked;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@RealParts
class OutboxListenerTest {
    private final ApplicationContextRunner withoutMode =
            new ApplicationContextRunner().withUserConfiguration(Application.class);
    private final ApplicationContextRunner outbox =
            withoutMode.withPropertyValues(ExternalizationMode.PROPERTY + "=outbox");

    // Modulith's publication registry needs a store, which the adapter does not use.
    @EnableAutoConfiguration(exclude = EventPublicationAutoConfiguration.class)
    static class Application {}

    /** Gets only the adapter's row, although the starter would write one too. */
    @TailraceEvent("sales.completed")
    @Externalized("orders::#{id}")
    record OrderCompleted(String id) {}

    @Externalized("orders")
    static class OrderShipped extends ApplicationEvent {
        private static final long serialVersionUID = 1;

        OrderShipped(String id) {
            super(id);
        }
    }

    @TailraceEvent("sales.payment")
    interface Payment {}

    @Externalized("orders")
    record OrderPaid(String id) implements Payment {}

    static class Shipping {
        @Order(0)
        @EventListener
        OrderShipped ship(OrderCompleted order) {
            return new OrderShipped(order.id());
        }
    }

    @Test
    void writesSelectedEventsOnlyInPublishersTransaction(Stack stack) throws Exception {
        var multicaster = new SimpleApplicationEventMulticaster();
        multicaster.setTaskExecutor(_ -> {});
        withDatabase(stack)
                .withBean("applicationEventMulticaster", SimpleApplicationEventMulticaster.class, () -> multicaster)
                .run(context -> {
                    context.publishEvent("not selected");
                    assertThatThrownBy(() -> context.publishEvent(new OrderCompleted("o-1")))
                            .hasMessageContaining("@Transactional");
                    transaction(context).executeWithoutResult(status -> {
                        context.publishEvent(new OrderCompleted("o-2"));
                        status.setRollbackOnly();
                    });
                    transaction(context).executeWithoutResult(_ -> context.publishEvent(new OrderCompleted("o-3")));
                    assertThat(rows(context, "event_name, ordering_key, payload"))
                            .containsExactly("orders.order-completed o-3 {\"id\":\"o-3\"}");
                });
    }

    @Test
    void writesCauseBeforeEffectAndIgnoresLifecycleEvents(Stack stack) throws Exception {
        var all = EventExternalizationConfiguration.externalizing().select(_ -> true);
        withDatabase(stack)
                .withBean(EventExternalizationConfiguration.class, all::build)
                .withBean(Shipping.class)
                .run(context -> {
                    transaction(context).executeWithoutResult(_ -> context.publishEvent(new OrderCompleted("o-1")));
                    assertThat(rows(context, "event_name, ordering_key"))
                            .containsExactly("orders.order-completed o-1", "orders.order-shipped");
                });
    }

    @Test
    void writesAnEventOfAPackageThatBeginsLikeSpringsAndOneWithATypedSupertype(Stack stack) throws Exception {
        var all = EventExternalizationConfiguration.externalizing().select(_ -> true);
        withDatabase(stack)
                .withBean(EventExternalizationConfiguration.class, all::build)
                .run(context -> {
                    transaction(context).executeWithoutResult(_ -> {
                        context.publishEvent(new VisitBooked("v-1"));
                        context.publishEvent(new OrderPaid("o-1"));
                    });
                    assertThat(rows(context, "event_name")).containsExactly("visits.visit-booked", "orders.order-paid");
                });
    }

    @Test
    void anExceptionThatTheMulticasterSwallowsFailsTheCommit(Stack stack) throws Exception {
        @Externalized("audit")
        record Misnamed() {}
        var multicaster = new SimpleApplicationEventMulticaster();
        multicaster.setErrorHandler(_ -> {});
        withDatabase(stack)
                .withBean("applicationEventMulticaster", SimpleApplicationEventMulticaster.class, () -> multicaster)
                .run(context -> assertThatThrownBy(() ->
                                transaction(context).executeWithoutResult(_ -> context.publishEvent(new Misnamed())))
                        .hasMessageContainingAll("cannot commit", "no valid event name"));
    }

    @Test
    void refusesEventsAfterTheCommit(Stack stack) throws Exception {
        withDatabase(stack).run(context -> {
            var callbacks = new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    context.publishEvent(new OrderCompleted("before"));
                }

                @Override
                public void afterCommit() {
                    context.publishEvent(new OrderCompleted("after"));
                }
            };
            assertThatThrownBy(() -> transaction(context)
                            .executeWithoutResult(
                                    _ -> TransactionSynchronizationManager.registerSynchronization(callbacks)))
                    .hasMessageContaining("already ended");
            assertThat(rows(context, "ordering_key")).containsExactly("before");
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ExternalizationMode.PROPERTY + "=module-listener",
                "spring.modulith.events.externalization.enabled=false",
                "tailrace.enabled=false"
            })
    void canBeSwitchedOff(String property) {
        outbox.withPropertyValues(property).run(context -> assertThat(context).doesNotHaveBean(OutboxListener.class));
    }

    @Test
    void withoutAModeRefusesOnlyAnEventThatNothingWouldSend() {
        withoutMode.run(context -> {
            context.publishEvent("not selected");
            assertThatThrownBy(() -> context.publishEvent(new OrderShipped("o-1")))
                    .hasMessageContainingAll("OrderShipped", ExternalizationMode.PROPERTY, "Set it to outbox");
        });
        for (var correct : List.of(
                withoutMode.withUserConfiguration(BrokerModule.class),
                withoutMode.withPropertyValues(ExternalizationMode.PROPERTY + "=module-listener"))) {
            correct.run(context -> context.publishEvent(new OrderShipped("o-1")));
        }
    }

    static class BrokerModule {
        @Bean
        EventExternalizerModuleListener externalizer(EventExternalizationConfiguration configuration) {
            return new EventExternalizerModuleListener(
                    configuration, (_, _) -> CompletableFuture.completedFuture("sent"));
        }
    }

    @Test
    void missingModeAlsoRefusesAnEventOfAPackageThatBeginsLikeSprings() {
        var all = EventExternalizationConfiguration.externalizing().select(_ -> true);
        withoutMode
                .withBean(EventExternalizationConfiguration.class, all::build)
                .run(context -> assertThatThrownBy(() -> context.publishEvent(new VisitBooked("v-1")))
                        .hasMessageContaining("nothing would send it"));
    }

    @Test
    void refusesMisspelledMode() {
        withoutMode
                .withPropertyValues(ExternalizationMode.PROPERTY + "=outbx")
                .run(context -> assertThat(context).getFailure().hasMessageContaining(ExternalizationMode.PROPERTY));
    }

    @Test
    void refusesToStartWithoutDataSourceOrSerializer(Stack stack) throws Exception {
        outbox.run(context -> assertThat(context).getFailure().hasMessageContaining("primary DataSource"));
        withDatabase(stack)
                .withClassLoader(new FilteredClassLoader("tools.jackson", "com.fasterxml.jackson"))
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("spring-modulith-events-jackson"));
    }

    private ApplicationContextRunner withDatabase(Stack stack) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        try (var connection = stack.connect()) {
            var ownership = Ownership.of(new Namespace(stack.namespace()), stack.database());
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership, List.of());
        }
        var source = new SingleConnectionDataSource(stack.connect(), true);
        return outbox.withBean(DataSource.class, () -> source)
                .withBean(PlatformTransactionManager.class, () -> new DataSourceTransactionManager(source));
    }

    private static TransactionTemplate transaction(ApplicationContext context) {
        return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    }

    private static List<String> rows(ApplicationContext context, String columns) {
        return new JdbcTemplate(context.getBean(DataSource.class))
                .query(
                        "SELECT concat_ws(' ', " + columns + ") FROM tailrace.outbox ORDER BY ctid",
                        (row, _) -> row.getString(1));
    }
}
