package io.tailrace.spring;

import static io.tailrace.spring.HandlerMethodsTest.assertDead;
import static io.tailrace.spring.HandlerMethodsTest.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.spring.HandlerMethodsTest.Calling;
import io.tailrace.spring.HandlerMethodsTest.Typed;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A proxied bean with a handler interface keeps its name and the behaviour that applications rely on. */
@RealParts
class ProxiedHandlersTest {
    private final Logger log = Logger.getLogger(HandlerAdvice.class.getName());
    private final List<String> warnings = new ArrayList<>();

    @BeforeEach
    void collectWarnings() {
        log.setFilter(line -> warnings.add(line.getMessage()));
    }

    @AfterEach
    void restoreLog() {
        log.setFilter(null);
    }

    @Test
    void adviceOnBothMethodsApplies(Stack stack) throws SQLException {
        List<String> advised = new ArrayList<>();
        var factory = new ProxyFactory(new Calling());
        for (String names : List.of("handle", "handle,call", "call")) {
            var advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) call -> {
                advised.add(names);
                return call.proceed();
            });
            advisor.setMappedNames(names.split(",", -1));
            factory.addAdvisor(advisor);
        }
        run(
                stack,
                runner -> runner.withBean(CommandHandler.class, () -> (CommandHandler) factory.getProxy()),
                (_, testing) ->
                        assertThat(testing.run(Command.of("calling")).error()).isEmpty());
        assertThat(advised).containsExactly("handle", "handle,call", "call");
        assertThat(warnings).isEmpty();
    }

    @Test
    void adviceOnTheDefaultMethodApplies(Stack stack) throws SQLException {
        CommandHandler bean = answering(new Calling(), "handle", Result.rejected("advised"));
        run(
                stack,
                runner -> runner.withBean(CommandHandler.class, () -> bean),
                (_, testing) -> assertDead(testing.run(Command.of("calling")), "advised"));
        assertThat(warnings).isEmpty();
    }

    static class Both extends Typed implements ExternalHandler {
        @Override
        public Result handle(CommandContext command) {
            return call(command);
        }

        @Override
        public Result handle(Integer payload, CommandContext command) {
            return call(command);
        }

        @Override
        public Result call(ExternalContext command) {
            return Result.rejected("reached");
        }
    }

    @Test
    void aBeanWithBothInterfacesIsCalledAsItIs(Stack stack) throws SQLException {
        CommandHandler bean = answering(new Both(), "call", Result.success());
        run(
                stack,
                runner -> runner.withBean(CommandHandler.class, () -> bean),
                (_, testing) -> assertDead(testing.run(Command.of("both").json("1")), "reached"));
        assertThat(warnings).singleElement().asString().contains("Both.call: its advice does not apply");
    }

    @Test
    void messagesAndInterceptorsSeeTheApplicationsHandler(Stack stack) throws SQLException {
        CommandHandler bean = answering(new Calling(), "call", null);
        HandlerBeansTest.application(new DriverManagerDataSource())
                .withBean("one", CommandHandler.class, () -> bean)
                .withBean("two", CommandHandler.class, () -> bean)
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("both " + Calling.class.getName()));
        List<Object> seen = new ArrayList<>();
        RunInterceptor noting = (row, next) -> {
            seen.add(row.handler());
            next.proceed();
        };
        run(
                stack,
                runner ->
                        runner.withBean(CommandHandler.class, () -> bean).withBean(RunInterceptor.class, () -> noting),
                (_, testing) -> assertThat(
                                testing.run(Command.of("calling")).error().orElseThrow())
                        .contains("Calling returned null"));
        assertThat(seen).singleElement().isSameAs(bean);
    }

    @SuppressWarnings("NullAway") // Faulty advice returns null.
    private static CommandHandler answering(CommandHandler target, String method, @Nullable Result answer) {
        var advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) _ -> answer);
        advisor.setMappedName(method);
        var factory = new ProxyFactory(target);
        factory.addAdvisor(advisor);
        return (CommandHandler) factory.getProxy();
    }
}
