package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@RealParts
class TailraceTemplateTest {
    private static final Event EVENT = Event.of("sales.order-placed").key("order-1");

    @ImportAutoConfiguration({TailraceAutoConfiguration.class, TailraceHandlersAutoConfiguration.class})
    static class Application {}

    @Test
    void rowsCommitAndRollBackWithTheCaller(Stack stack) throws Exception {
        migrate(stack);
        try (var connection = stack.connect();
                var context = new AnnotationConfigApplicationContext()) {
            var source = new SingleConnectionDataSource(connection, true);
            var manager = new DataSourceTransactionManager(source);
            context.registerBean(DataSource.class, () -> source);
            context.registerBean(PlatformTransactionManager.class, () -> manager);
            context.register(Application.class);
            context.registerBean(
                    CommandHandler.class,
                    () -> CommandHandler.of("send-reminder", String.class, (_, _) -> Result.success()));
            context.refresh();
            assertThat(context.getBean(Handlers.class).names()).containsExactly("send-reminder");
            assertThat(context.getBean(Handlers.class).transactions()).containsInstanceOf(SpringTransactions.class);
            var tailrace = context.getBean(TailraceTemplate.class);
            for (boolean rollBack : new boolean[] {true, false}) {
                new TransactionTemplate(manager).executeWithoutResult(status -> {
                    tailrace.publish(EVENT);
                    tailrace.schedule(Command.of("send-reminder"), Duration.ofHours(1));
                    if (rollBack) {
                        status.setRollbackOnly();
                    }
                });
                for (String table : new String[] {"outbox", "internal_command"}) {
                    assertThat(new JdbcTemplate(source).queryForList("SELECT id FROM tailrace." + table))
                            .hasSize(rollBack ? 0 : 1);
                }
            }
        }
    }

    @Test
    void unstorableUserAndAuthoritiesDoNotFailTheTransaction(Stack stack) throws Exception {
        migrate(stack);
        try (var connection = stack.connect();
                var context = new AnnotationConfigApplicationContext()) {
            var source = new SingleConnectionDataSource(connection, true);
            var manager = new DataSourceTransactionManager(source);
            context.registerBean(DataSource.class, () -> source);
            context.registerBean(PlatformTransactionManager.class, () -> manager);
            context.register(Application.class);
            context.refresh();
            for (String text : List.of("x".repeat(513), "a\0", "a" + Character.MIN_HIGH_SURROGATE)) {
                String[] authorities = (text + ",ROLE_A".repeat(1000)).split(",", -1);
                SecurityContextHolder.getContext()
                        .setAuthentication(new TestingAuthenticationToken(text, "", authorities));
                var id = new TransactionTemplate(manager)
                        .execute(_ -> context.getBean(TailraceTemplate.class).publish(EVENT));
                assertThat(new JdbcTemplate(source)
                                .queryForObject(
                                        "SELECT user_roles FROM tailrace.outbox WHERE id = ? AND user_id IS NULL",
                                        String.class,
                                        id))
                        .matches("(ROLE_A,){66}tailrace:more=\\w+");
            }
        } finally {
            SecurityContextHolder.clearContext();
        }
    }

    @Test
    void refusesMissingAndUnrelatedTransactions(Stack stack) throws Exception {
        try (var first = stack.connect();
                var second = stack.connect()) {
            first.setAutoCommit(false);
            var source = new SingleConnectionDataSource(first, true);
            var tailrace =
                    new TailraceTemplate(TailraceClient.create(), source, new DataSourceTransactionManager(source));
            assertThatThrownBy(() -> tailrace.publish(EVENT)).hasMessageContaining("@Transactional");
            var other = new DataSourceTransactionManager(new SingleConnectionDataSource(second, true));
            new TransactionTemplate(other).executeWithoutResult(_ -> {
                assertThatThrownBy(() -> tailrace.publish(EVENT)).hasMessageContaining("@Transactional");
                // A query binds a connection that the other manager never commits.
                new JdbcTemplate(source).execute("SELECT 1");
                assertThatThrownBy(() -> tailrace.publish(EVENT)).isInstanceOf(IllegalTransactionStateException.class);
            });
        }
    }

    @Test
    void analyzerReportsWrappedRefusal() {
        assertThat(new StartRefusedAnalyzer().analyze(new IllegalStateException(new StartRefused("no schema"))))
                .hasFieldOrPropertyWithValue("description", "Tailrace refused to start: no schema");
    }

    static void migrate(Stack stack, String... roles) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        migrate(stack, TableNames.DEFAULT, roles);
    }

    static void migrate(Stack stack, TableNames tables, String... roles) throws SQLException {
        try (Connection connection = stack.connect()) {
            Schema.migrate(connection, tables, Scope.ALL, ownership(stack), List.of(roles));
        }
    }

    static Ownership ownership(Stack stack) {
        return Ownership.of(new Namespace(stack.namespace()), stack.database());
    }
}
