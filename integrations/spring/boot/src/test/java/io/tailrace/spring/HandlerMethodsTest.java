package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandRejected;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.Recurring;
import io.tailrace.executor.payload.MapUpcaster;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** Rows reach the method that the application wrote, through the bean's proxy. */
@RealParts
class HandlerMethodsTest {
    @TailraceCommand(value = "ship", version = 2)
    record Ship(@OrderingKey long order, String by) {}

    @TailraceEvent("orders.shipped")
    record Shipped(@OrderingKey long order, String by) {}

    @TailraceCommand("tell")
    record Tell(long order) {}

    @Transactional
    static class Shipping {
        private final TailraceTemplate tailrace;

        Shipping(TailraceTemplate tailrace) {
            this.tailrace = tailrace;
        }

        @OnCommand(fromVersion = 1)
        void ship(Connection connection, Ship ship, CommandContext command) throws SQLException {
            tailrace.publish(new Shipped(ship.order(), ship.by()));
            command.commands().schedule(connection, new Tell(ship.order()));
        }

        @Recurring(name = "sweep", every = "${sweep:1h}")
        void sweep(Instant due) {
            tailrace.publish(new Shipped(0, due.toString()));
        }

        @OnCommand(name = "count")
        Result count(int number) {
            return Result.rejected("counted " + number);
        }
    }

    @Transactional
    static class Partner implements Consumer<Tell> {
        @Override
        @OnCommand(external = true)
        public void accept(Tell tell) {}
    }

    static class Refusing {
        @OnCommand(name = "refuse")
        void refuse() throws Exception {
            throw new CommandRejected("not today");
        }
    }

    @Test
    void lazyProxiedBeansHandleTypedRows(Stack stack) throws Exception {
        run(
                stack,
                runner -> runner.withUserConfiguration(Shipping.class, Partner.class, Refusing.class)
                        .withBean(Upcaster.class, () -> MapUpcaster.of("ship", 1, json -> json.put("by", "post")))
                        .withInitializer(context ->
                                context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())),
                (tailrace, testing) -> {
                    tailrace.schedule(new Ship(7, "air"));
                    tailrace.schedule(new Ship(8, "sea"), Duration.ofDays(1));
                    tailrace.schedule(new Ship(9, "sea"), Instant.MAX);
                    assertThat(testing.drain())
                            .map(run -> run.name() + " " + run.outcome())
                            .containsExactly("ship.v2 COMPLETED", "tell COMPLETED");
                    assertThat(testing.published().only().key()).contains("7");

                    testing.run(Command.of("ship").json("{\"order\": 1}"));
                    testing.setClock(Instant.parse("2040-01-01T00:00:00Z"));
                    testing.runSchedule("sweep");
                    assertThat(testing.published())
                            .map(event -> event.payloadAs(Shipped.class).by())
                            .containsExactly("air", "post", "2040-01-01T00:00:00Z");

                    assertDead(testing.run(Command.of("count").json("3")), "counted 3");
                    assertDead(testing.run(Command.of("count")), "has no payload");
                    assertDead(testing.run(Command.of("refuse")), "not today");
                    assertDead(testing.run(Command.of("sweep")), "run-now");
                });
    }

    abstract static class Typed implements PayloadHandler<Integer> {
        @Override
        public Set<String> names() {
            return Set.of(getClass().getSimpleName().toLowerCase(Locale.ROOT));
        }

        @Override
        public Class<Integer> payloadType() {
            return Integer.class;
        }
    }

    static class Isolated extends Typed {
        @Override
        @Transactional(isolation = Isolation.SERIALIZABLE)
        public Result handle(Integer payload, CommandContext command) {
            return Result.success();
        }
    }

    static class Timed extends Typed {
        @Override
        @Transactional(timeout = 5)
        public Result handle(Integer payload, CommandContext command) {
            return Result.success();
        }
    }

    static class Apart extends Typed {
        @Override
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Result handle(Integer payload, CommandContext command) {
            return Result.success();
        }
    }

    static class Calling implements ExternalHandler {
        @Override
        public Set<String> names() {
            return Set.of("calling");
        }

        @Override
        public Result call(ExternalContext command) {
            return Result.success();
        }
    }

    static class Listening implements EventHandler {
        @Override
        public String subscription() {
            return "ledger";
        }

        @Override
        @Transactional(readOnly = true)
        public Result handle(EventContext event) {
            return Result.success();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void adviceAppliesAndConflictsAreNamed(boolean subclass, Stack stack) throws Exception {
        List<String> warnings = new ArrayList<>();
        Logger log = Logger.getLogger(HandlerAdvice.class.getName());
        log.setFilter(line -> warnings.add(line.getMessage()));
        try {
            run(
                    stack,
                    runner -> runner.withBean(Listening.class)
                            .withBean("timed", CommandHandler.class, () ->
                                    (CommandHandler) advised(new Timed(), subclass))
                            .withBean("calling", CommandHandler.class, () ->
                                    (CommandHandler) advised(new Calling(), subclass))
                            .withBean("refusing", Object.class, () -> advised(new Refusing(), true)),
                    (_, testing) -> {
                        for (String name : List.of("timed", "calling", "refuse")) {
                            assertDead(testing.run(Command.of(name).json("1")), "advised");
                        }
                    });
        } finally {
            log.setFilter(null);
        }
        assertThat(String.join("\n", warnings))
                .hasLineCount(2)
                .containsPattern("Timed.handle.*timeout")
                .containsPattern("Listening.handle.*readOnly");
    }

    static class Later implements EventHandler {
        @Override
        public String subscription() {
            return "later";
        }

        @Override
        @Async
        public Result handle(EventContext event) {
            return Result.success();
        }
    }

    static class Elsewhere implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of("elsewhere");
        }

        @Override
        @Transactional("other")
        public Result handle(CommandContext command) {
            return Result.success();
        }
    }

    @EnableAsync
    static class Threads {}

    @Test
    void harmfulAdviceRefusesTheStart() {
        var application = HandlerBeansTest.application(new DriverManagerDataSource());
        application
                .withUserConfiguration(Isolated.class, Apart.class, Elsewhere.class, Later.class, Threads.class)
                .withUserConfiguration(Timed.class, Listening.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .message()
                        .hasLineCount(4)
                        .containsPattern("Isolated.handle.*SERIALIZABLE")
                        .containsPattern("Apart.handle.*REQUIRES_NEW")
                        .containsPattern("Elsewhere.handle.*another transaction manager")
                        .containsPattern("Later.handle.*@Async"));
        // Without @EnableAsync, the annotation has no effect.
        application.withBean(Later.class).run(context -> assertThat(context).hasNotFailed());
    }

    /** Rejects the row in place of the method that the application wrote. */
    private static Object advised(Object target, boolean subclass) {
        var factory = new ProxyFactory(target);
        factory.setProxyTargetClass(subclass);
        factory.addAdvice((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("refuse")) {
                throw new CommandRejected("advised");
            }
            return call.getMethod().getReturnType() == Result.class
                            && !call.getMethod().isDefault()
                    ? Result.rejected("advised")
                    : call.proceed();
        });
        return factory.getProxy();
    }

    static void assertDead(Run run, String error) {
        assertThat(run.reason()).as("%s", run).isPresent();
        assertThat(run.error().orElseThrow()).contains(error);
    }

    interface Steps {
        void take(TailraceTemplate tailrace, TailraceTesting testing) throws SQLException;
    }

    static void run(Stack stack, UnaryOperator<ApplicationContextRunner> beans, Steps steps) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        try (Connection connection = stack.connect()) {
            beans.apply(HandlerBeansTest.application(new SingleConnectionDataSource(connection, true)))
                    .withBean(JsonMapper.class, JsonMapper::new)
                    .run(context -> {
                        var tailrace = context.getBean(TailraceTemplate.class);
                        assertThat(context.getBean(TailraceClient.class)
                                        .commands()
                                        .command(new Tell(1)))
                                .isEqualTo(tailrace.command(new Tell(1)));
                        var manager = context.getBean(PlatformTransactionManager.class);
                        var transaction = manager.getTransaction(null);
                        try {
                            steps.take(tailrace, TailraceTesting.on(connection, context.getBean(Handlers.class)));
                        } finally {
                            manager.rollback(transaction);
                        }
                    });
        }
    }
}
