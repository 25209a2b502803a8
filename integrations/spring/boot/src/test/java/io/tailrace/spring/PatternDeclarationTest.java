package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Event;
import io.tailrace.contract.StartRefused;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.schema.Declarations;
import io.tailrace.spring.test.OfflineConfiguration;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts a web tier that has handlers, a role of its own and no executor. */
@RealParts
class PatternDeclarationTest {

    static class Billing {
        @OnEvent(subscription = "billing", events = "sales.placed")
        void placed(EventContext event) {}

        @OnEvent(subscription = "billing", events = "sales.paid")
        void paid(EventContext event) {}
    }

    static class Mail {
        @OnEvent(subscription = "mail", events = "users.*")
        void welcome(EventContext event) {}
    }

    private Stack stack;
    private String role;
    private String grant;

    @BeforeEach
    void createRole(Stack stack) throws SQLException {
        this.stack = stack;
        role = stack.namespace() + "_web";
        grant = "inbox_owner\" VALUES ('billing', '%s')".formatted(role);
        TailraceTemplateTest.migrate(stack);
        stack.execute("CREATE ROLE " + role + " LOGIN");
        TailraceTemplateTest.migrate(stack, role);
    }

    @AfterEach
    void dropRole() throws SQLException {
        stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
    }

    @Test
    void newPatternRefusesTheStartUntilThePrintedGrantHasRun() throws SQLException {
        open("billing", "sales.placed");

        web().run(context -> {
            assertThat(context).getFailure().hasMessageContainingAll("sales.paid", grant);
            stack.execute(String.valueOf(context.getStartupFailure()).replaceFirst(".*INSERT", "INSERT"));
        });
        for (int start = 0; start < 2; start++) {
            web().run(context -> assertThat(context).hasNotFailed());
            assertThat(stored()).containsExactly("billing sales.placed {}", "billing sales.paid {}");
        }
    }

    @Test
    void needsNoGrantWithNothingToDeclare() throws SQLException {
        // The subscription is new.
        assertStartsWithoutDeclaring(web());

        open("billing", "sales.placed");
        assertStartsWithoutDeclaring(web().withPropertyValues("tailrace.subscriptions.billing.events[0]=sales.*"));
        assertStartsWithoutDeclaring(web().withUserConfiguration(OfflineConfiguration.class));

        stack.execute("SELECT tailrace.add_pattern_wait('audit', 'a.*', 'MOVING', 'billing', 'a.*', now())");
        assertStartsWithoutDeclaring(web());
        stack.execute("TRUNCATE tailrace.subscription_wait");

        // The handler has moved here.
        open("mail", "sales.paid");
        open("mail", "users.*");
        assertStartsWithoutDeclaring(web().withBean(Mail.class));

        open("billing", "sales.paid");
        assertStartsWithoutDeclaring(web());

        // Only the executors' file has a wildcard in its events.
        stack.execute("TRUNCATE tailrace.subscription_pattern");
        open("billing", "sales.*");
        assertStartsWithoutDeclaring(web());
    }

    @Test
    void startsOnOlderTablesAndWithoutAny() throws SQLException {
        stack.execute("DROP TABLE tailrace.subscription_pattern, tailrace.subscription_wait");
        web().run(PatternDeclarationTest::publish);

        stack.execute("DROP SCHEMA tailrace CASCADE");
        web().run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void startsOfTheLastReleaseDeclareNothingThemselves() throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.placed', now(), true)",
                "GRANT SELECT ON tailrace.subscription_start TO " + role,
                "INSERT INTO tailrace.\"" + grant);

        web().run(_ -> assertThat(stored()).containsExactly("billing sales.paid {}"));
    }

    @Test
    void firstRowDeclaresOrFailsIfTheDatabaseCameLater() throws SQLException {
        open("billing", "sales.placed");
        stack.execute("ALTER ROLE " + role + " NOLOGIN");

        web().run(context -> {
            // No attempt in the background may be the one that stores the pattern.
            context.getBean(Declarations.class).close();
            stack.execute("ALTER ROLE " + role + " LOGIN");

            assertThatThrownBy(() -> publish(context))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining(grant);
            stack.execute("INSERT INTO tailrace.\"" + grant);
            publish(context);

            assertThat(stored()).containsExactly("billing sales.placed {}", "billing sales.paid {}");
        });
    }

    private void assertStartsWithoutDeclaring(ApplicationContextRunner application) {
        List<@Nullable String> before = stored();
        application.run(PatternDeclarationTest::publish);
        assertThat(stored()).isEqualTo(before);
    }

    private ApplicationContextRunner web() {
        String url = stack.jdbcUrl().replace("user=postgres", "user=" + role);
        return AutoConfigurationTest.BOOT
                .withBean(Billing.class)
                .withBean(DataSource.class, () -> new DriverManagerDataSource(url))
                .withPropertyValues(
                        "tailrace.parts=",
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.source.host=127.0.0.1",
                        "tailrace.source.port=" + stack.postgres().port(),
                        "tailrace.source.database=" + stack.database(),
                        "tailrace.source.user=" + role,
                        "spring.kafka.bootstrap-servers=" + stack.bootstrapServers());
    }

    private static void publish(ApplicationContext context) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(
                        _ -> context.getBean(TailraceTemplate.class).publish(Event.of("sales.paid")));
    }

    private void open(String subscription, String pattern) throws SQLException {
        stack.execute("SELECT tailrace.change_pattern('%s', '%s', 'OPENED', '{}', NULL, false)"
                .formatted(subscription, pattern));
    }

    private List<@Nullable String> stored() {
        return new JdbcTemplate(new DriverManagerDataSource(stack.jdbcUrl()))
                .queryForList(
                        "SELECT concat_ws(' ', subscription, pattern, others) FROM tailrace.subscription_pattern ORDER BY changed_at",
                        String.class);
    }
}
