package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Recurring;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.spring.settings.SpringSettings;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;
import org.springframework.transaction.annotation.Transactional;

/** What a start refuses before it migrates, and what it leaves to the later checks. */
@RealParts
class EarlyCheckTest {
    private static final String MISSPELT = "tailrace.subscriptions.loyalti.retry.max-attempts=3";

    static class Wrong {
        @OnCommand(name = "reading")
        @Transactional(readOnly = true)
        void reading() {}

        @OnCommand(name = "fast", rate = "5 a second")
        void fast() {}

        @Recurring(name = "late", cron = "0 25 * * *")
        void late() {}

        @OnEvent(subscription = "loyalty", events = "sales.*", workers = 1_000_000)
        void crowded() {}

        @OnEvent(subscription = "ledger", events = "sales.*")
        static void shared() {}
    }

    @Test
    void refusesInOneMessageAndLeavesNothingBehind(Stack stack) throws SQLException {
        var migrating = application(stack).withPropertyValues("tailrace.migrate=true");
        migrating
                .withBean(Wrong.class)
                .withClassLoader(new FilteredClassLoader(new ClassPathResource("io/tailrace/engine/CdcEngine.class")))
                .withPropertyValues(
                        MISSPELT,
                        "tailrace.subscriptions.ledger.workers=2",
                        "tailrace.parts=engine,executor",
                        "tailrace.migrat=true",
                        "tailrace.retention.done=7")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .message()
                        .startsWith("the application has 9 problems")
                        .hasLineCount(10)
                        .contains("add the dependency io.tailrace:cdc-engine")
                        .contains("  tailrace.migrat: is not known", "  tailrace.retention.done: needs a unit")
                        .containsPattern("  .*reading.*readOnly")
                        .containsPattern("  .*fast.*rate must be")
                        .containsPattern("  .*late.*'25'")
                        .containsPattern("  .*shared.*static")
                        .contains("  subscriptions.loyalty.workers", "  tailrace.subscriptions.loyalti.events"));
        for (var wrong : List.of(
                migrating.withPropertyValues(MISSPELT),
                migrating.withBean(Wrong.class).withUserConfiguration(HandlerBeansTest.Vague.class),
                migrating.withBean(Wrong.class).withBean(Tailrace.Builder.class, EarlyCheckTest::ownBuilder))) {
            wrong.run(context -> assertThat(context).getFailure().hasStackTraceContaining("the application has"));
        }
        try (Connection connection = stack.connect();
                ResultSet left = connection.createStatement().executeQuery("""
                        SELECT nspname FROM pg_namespace WHERE nspname = 'tailrace'
                        UNION SELECT slot_name FROM pg_replication_slots WHERE database = current_database()""")) {
            assertThat(left.next()).isFalse();
        }
    }

    /** Ends a start that has created all its beans, before a part connects. */
    static class Stop implements SmartInitializingSingleton {
        @Override
        public void afterSingletonsInstantiated() {
            throw new IllegalStateException("passed");
        }
    }

    /** Has the settings read before the beans that follow it exist. */
    record First(TailraceTemplate tailrace) {}

    @Test
    void passesWhatTheRealBeansMayMakeRight(Stack stack) {
        var runner = application(stack)
                .withBean(First.class)
                .withBean(Stop.class)
                .withPropertyValues("tailrace.subscriptions.ledger.workers=2");
        for (var right : List.of(
                runner.withBean(HandlerBeansTest.Plain.class),
                runner.withUserConfiguration(HandlerBeansTest.Vague.class),
                runner.withUserConfiguration(HandlerBeansTest.Scoped.class),
                runner.withBean(HandlerMethodsTest.Listening.class),
                runner.withPropertyValues("tailrace.parts="),
                runner.withBean(Wrong.class).withBean("tailraceHandlers", Handlers.class, Handlers::none))) {
            right.run(context -> assertThat(context).getFailure().hasMessage("passed"));
        }
    }

    private static Tailrace.Builder ownBuilder() {
        return Tailrace.builder(ConfigFile.read("own", "{}", root -> root.putAll(SpringSettings.DUMMIES)));
    }

    private static ApplicationContextRunner application(Stack stack) {
        return AutoConfigurationTest.BOOT
                .withConfiguration(AutoConfigurations.of(TailraceMigrationAutoConfiguration.class))
                .withPropertyValues(
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.kafka.bootstrap-servers=" + stack.bootstrapServers(),
                        "spring.datasource.url=" + stack.jdbcUrl());
    }
}
