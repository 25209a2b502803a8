package io.tailrace.spring;

import static io.tailrace.spring.HandlerMethodsTest.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.spring.HandlerMethodsTest.Calling;
import io.tailrace.spring.HandlerMethodsTest.Typed;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.security.access.annotation.Secured;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;

/** A permission check on a handler is made, and gives the answer that it gave in the request. */
@RealParts
class HandlerSecurityTest {
    private static final String GROUP = "cn=admins,dc=shop";
    private static final String LONG_NAME = "a-name-that-is-longer-than-the-column-for-it@subsidiary.shop.invalid";

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    @EnableMethodSecurity(securedEnabled = true, jsr250Enabled = true, proxyTargetClass = true)
    static class Security {}

    static class Guarded extends Typed {
        @Override
        @PreAuthorize("hasRole('ADMIN')")
        public Result handle(Integer payload, CommandContext command) {
            return Result.success();
        }
    }

    static class Joining extends Typed {
        @Override
        @Secured("ROLE_ADMIN")
        @Transactional
        public Result handle(Integer payload, CommandContext command) {
            return Result.success();
        }
    }

    static class Remote extends Calling {
        @Override
        @Secured("ROLE_ADMIN")
        public Result call(ExternalContext command) {
            return Result.success();
        }
    }

    @Test
    void handlerInterfacesAreCheckedForTheRowsUser(Stack stack) throws SQLException {
        run(
                stack,
                runner -> runner.withUserConfiguration(Security.class, Guarded.class, Joining.class, Remote.class),
                (tailrace, testing) -> {
                    var softly = new SoftAssertions();
                    for (String name : List.of("guarded", "joining", "calling")) {
                        softly.assertThat(errors(tailrace, testing, name, user("ROLE_ADMIN")))
                                .as(name)
                                .isEmpty();
                        softly.assertThat(errors(tailrace, testing, name, user("ROLE_CLERK")))
                                .as(name)
                                .contains("Access Denied");
                        softly.assertThat(errors(tailrace, testing, name, null))
                                .as(name)
                                .contains("Authentication");
                    }
                    softly.assertAll();
                });
    }

    static class Inside extends Guarded {
        @Override
        @PreAuthorize("isAuthenticated()")
        public Result handle(CommandContext command) {
            return handle(1, command);
        }
    }

    static class Closed extends Typed {
        @Override
        @Secured("ROLE_ADMIN")
        public final Result handle(Integer payload, CommandContext command) {
            return Result.success();
        }
    }

    static class Bypassed implements EventPayloadHandler<Integer> {
        @Override
        public String subscription() {
            return "billing";
        }

        @Override
        public Set<String> events() {
            return Set.of("shop.bypassed");
        }

        @Override
        public Class<Integer> payloadType() {
            return Integer.class;
        }

        @Override
        @Secured("ROLE_ADMIN")
        public Result handle(EventContext event) {
            return handle(1, event);
        }

        @Override
        public Result handle(Integer payload, EventContext event) {
            return Result.success();
        }
    }

    static class OwnRegistry {
        @Bean
        Handlers handlers(Guarded guarded) {
            return Handlers.of(guarded);
        }
    }

    @Test
    void aCheckThatCannotBeMadeRefusesTheStart() {
        var runner = HandlerBeansTest.application(new DriverManagerDataSource()).withUserConfiguration(Security.class);
        runner.withUserConfiguration(Inside.class, Closed.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .message()
                        .containsPattern("Inside.handle: its permission check would be skipped.*inside the bean")
                        .containsPattern("Closed.handle: .*remove final"));
        runner.withUserConfiguration(Bypassed.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("Bypassed.handle: its permission check would be skipped"));
        runner.withUserConfiguration(Guarded.class, OwnRegistry.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("Guarded.handle: its permission check would be skipped"));
    }

    static class Checks {
        @OnCommand(name = "admin", roles = "ROLE_ADMIN")
        @PreAuthorize("hasRole('ADMIN')")
        void admin() {}

        @OnCommand(name = "forward")
        void forward(CommandContext command) throws SQLException {
            command.commands().schedule(command.connection(), Command.of("admin"));
        }

        @OnCommand(name = "group", roles = GROUP)
        @Secured(GROUP)
        void group() {}

        @OnCommand(name = "fully")
        @PreAuthorize("isFullyAuthenticated()")
        void fully() {}

        @OnCommand(name = "named")
        @PreAuthorize("authentication.name == '" + LONG_NAME + "' and authentication.authorities.empty")
        void named() {}
    }

    record Switching(TailraceTemplate tailrace) {
        @OnCommand(name = "switch")
        void asSystem() {
            SecurityContextHolder.getContext()
                    .setAuthentication(new TestingAuthenticationToken("system", "", "ROLE_ADMIN"));
            stay();
        }

        @OnCommand(name = "stay")
        void stay() {
            tailrace.schedule(Command.of("admin"));
        }
    }

    @Test
    void theUserArrivesAsInTheRequest(Stack stack) throws SQLException {
        var busy = user(Stream.concat(IntStream.range(0, 99).mapToObj(n -> "PERMISSION_" + n), Stream.of("ROLE_ADMIN"))
                .toArray(String[]::new));
        var remembered = new RememberMeAuthenticationToken("key", "ada", busy.getAuthorities());
        CommandInterceptor technicalUser = (command, next) -> {
            if (command.name().equals("stay")) {
                SecurityContextHolder.getContext().setAuthentication(user("ROLE_ADMIN"));
            }
            return next.proceed();
        };
        run(
                stack,
                runner -> runner.withUserConfiguration(Security.class, Checks.class, Switching.class)
                        .withBean(CommandInterceptor.class, () -> technicalUser),
                (tailrace, testing) -> {
                    var softly = new SoftAssertions();
                    Map.of(
                                    "admin",
                                    remembered,
                                    "forward",
                                    busy,
                                    "group",
                                    user(GROUP),
                                    "fully",
                                    busy,
                                    "switch",
                                    user("ROLE_CLERK"),
                                    "named",
                                    new TestingAuthenticationToken(LONG_NAME, "", List.of()))
                            .forEach((name, allowed) -> softly.assertThat(errors(tailrace, testing, name, allowed))
                                    .as(name)
                                    .isEmpty());
                    Map.of(
                                    "fully",
                                    remembered,
                                    "admin",
                                    user(" ROLE_ADMIN", "x,ROLE_ADMIN"),
                                    "stay",
                                    user("ROLE_CLERK"))
                            .forEach((name, denied) -> softly.assertThat(errors(tailrace, testing, name, denied))
                                    .as(name)
                                    .containsAnyOf("Access Denied", "needs one of the roles"));
                    softly.assertAll();
                });
    }

    private static Authentication user(String... authorities) {
        return new TestingAuthenticationToken("ada", "", authorities);
    }

    /** Schedules a command as the user, and runs it and its successors on a thread without one. */
    private static String errors(
            TailraceTemplate tailrace, TailraceTesting testing, String name, @Nullable Authentication user) {
        SecurityContextHolder.getContext().setAuthentication(user);
        tailrace.schedule(Command.of(name).json("1").maxAttempts(1));
        SecurityContextHolder.clearContext();
        try {
            List<Run> runs = testing.drain();
            assertThat(runs).isNotEmpty();
            return runs.stream().flatMap(run -> run.error().stream()).collect(Collectors.joining());
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}
