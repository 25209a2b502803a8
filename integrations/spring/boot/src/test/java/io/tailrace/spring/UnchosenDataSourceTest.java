package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.TailraceClient;
import io.tailrace.spring.kafka.TailraceKafkaAutoConfiguration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.annotation.KafkaListener;

/** What the start makes of several data sources, none of which is chosen. Nothing connects. */
class UnchosenDataSourceTest {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    TailraceAutoConfiguration.class,
                    TailraceInactiveAutoConfiguration.class,
                    TailraceKafkaAutoConfiguration.class))
            .withBean("orders", DataSource.class, DriverManagerDataSource::new)
            .withBean("reports", DataSource.class, DriverManagerDataSource::new);

    static class Listener {
        @KafkaListener(topics = "sales", containerFactory = "tailraceListeners")
        void shipped(HandlerMethodsTest.Shipped event) {}
    }

    @Test
    void refusesToIgnoreHandlersAndEvents() {
        for (ApplicationContextRunner wrong : List.of(
                application,
                application.withClassLoader(
                        new FilteredClassLoader("io.tailrace.executor", "org.springframework.kafka")),
                application.withUserConfiguration(Listener.class, HandlerBeansTest.Plain.class),
                application
                        .withBean(TailraceClient.class, TailraceClient::create)
                        .withUserConfiguration(HandlerBeansTest.Plain.class),
                application.withUserConfiguration(Listener.class, HandlerMethodsTest.Calling.class))) {
            wrong.run(context -> assertThat(context)
                    .getFailure()
                    .hasMessageContainingAll("@TailraceDataSource", "tailrace.enabled=false"));
        }
    }

    @Test
    void startsIfTheStarterNeedsNone() {
        for (ApplicationContextRunner correct : List.of(
                application.withPropertyValues("tailrace.enabled=false"),
                application.withBean(TailraceClient.class, TailraceClient::create),
                application.withBean(Listener.class))) {
            correct.run(context -> assertThat(context).hasNotFailed());
        }
    }
}
