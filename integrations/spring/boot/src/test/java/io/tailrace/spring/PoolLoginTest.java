package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.spring.settings.SettingsTree;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tailrace's own connections log in as the application's pool does at that moment. Nothing connects. */
class PoolLoginTest {
    private final ApplicationContextRunner runner = AutoConfigurationTest.BOOT.withPropertyValues(
            "tailrace.parts=",
            "tailrace.namespace=shop",
            "tailrace.kafka.bootstrap-servers=kafka.invalid:9092",
            "spring.datasource.url=jdbc:postgresql://db.invalid/shop");
    private final ApplicationContextRunner first =
            runner.withPropertyValues("spring.datasource.username=v1", "spring.datasource.password=p1");

    @Test
    void followsARotation() {
        ConfigCustomizer reading = root ->
                assertThat(SettingsTree.get(root, List.of("source", "user"))).isEqualTo("v1");
        first.withBean(ConfigCustomizer.class, () -> reading).run(context -> {
            assertThat(nextLogin(context)).isEqualTo("v1 p1");
            assertThat(afterRotation(context)).isEqualTo("v2 ${p2");
            context.getBean(HikariDataSource.class).setCredentialsProvider(() -> Credentials.of("v3", "p3"));
            assertThat(nextLogin(context)).isEqualTo("v3 p3");
        });
    }

    @Test
    void followsAnotherKindOfDataSourceWhileItHasTheSameAddress() {
        var source = new DriverManagerDataSource("jdbc:postgresql://own.invalid/shop", "v1", "p1");
        runner.withBean(DataSource.class, () -> source).run(context -> {
            source.setPassword("p2");
            assertThat(nextLogin(context)).isEqualTo("v1 p2");
            source.setUrl("jdbc:postgresql://other.invalid/shop");
            source.setPassword("p3");
            assertThat(nextLogin(context)).isEqualTo("v1 p2");
        });
    }

    @Test
    void keepsALoginThatTheApplicationGaveTailrace() {
        first.withPropertyValues("tailrace.source.user=own", "tailrace.source.password=p")
                .run(context -> assertThat(afterRotation(context)).isEqualTo("own p"));
        first.withBean(ConfigCustomizer.class, () -> root -> SettingsTree.put(root, List.of("source", "user"), "own"))
                .run(context -> assertThat(afterRotation(context)).isEqualTo("own p1"));
    }

    @Test
    void takesThePoolsOwnProperties() {
        runner.withPropertyValues(
                        "spring.datasource.hikari.username=pool",
                        "spring.datasource.hikari.password=p",
                        "spring.datasource.hikari.jdbc-url=jdbc:postgresql://pool.invalid/shop")
                .run(context -> {
                    assertThat(nextLogin(context)).isEqualTo("pool p");
                    assertThat(context.getBean(TailraceConfig.class).source().host())
                            .isEqualTo("pool.invalid");
                });
    }

    private static String afterRotation(ApplicationContext context) {
        context.getBean(HikariDataSource.class).setCredentials(Credentials.of("v2", "${p2"));
        return nextLogin(context);
    }

    private static String nextLogin(ApplicationContext context) {
        Map<String, String> login = Sessions.of(
                        context.getBean(TailraceConfig.class).source(), SessionPurpose.WORKER)
                .loginProperties();
        return login.get("user") + " " + login.get("password");
    }
}
