package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Event;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Declarations;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts an application that only writes rows: it has no runtime, and knows no Kafka. */
@RealParts
class SecretDeclarationTest {

    @Test
    void storesItsPathsAtTheStart(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);

        writer(stack).run(_ -> assertThat(stored(stack)).containsExactly("event sales.* card"));
    }

    @Test
    void storesThemBeforeItsFirstRowIfTheTablesCameLater(Stack stack) {
        writer(stack).run(context -> {
            // No attempt in the background may be the one that stores them.
            context.getBean(Declarations.class).close();
            TailraceTemplateTest.migrate(stack, TableNames.DEFAULT);

            new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                    .executeWithoutResult(
                            _ -> context.getBean(TailraceTemplate.class).publish(Event.of("sales.sold")));

            assertThat(stored(stack)).containsExactly("event sales.* card");
        });
    }

    @Test
    void refusesToStartOnTablesThatCannotStoreThem(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        stack.execute("DROP TABLE tailrace.secret_path");

        writer(stack).run(context -> assertThat(context).getFailure().hasStackTraceContaining("tailrace db migrate"));
    }

    private static ApplicationContextRunner writer(Stack stack) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        TailraceAutoConfiguration.class))
                .withPropertyValues(
                        "spring.datasource.url=" + stack.jdbcUrl(), "tailrace.redact.events[sales.*][0]=card");
    }

    private static List<@Nullable String> stored(Stack stack) {
        return new JdbcTemplate(new DriverManagerDataSource(stack.jdbcUrl()))
                .queryForList("SELECT concat_ws(' ', kind, pattern, path) FROM tailrace.secret_path", String.class);
    }
}
