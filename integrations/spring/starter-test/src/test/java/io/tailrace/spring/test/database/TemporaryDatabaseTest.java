package io.tailrace.spring.test.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.spring.dev.TailracePipelineTest;
import io.tailrace.spring.test.AutoConfigureTailrace;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testing.postgres.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.container.ContainerImageMetadata;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.boot.jdbc.test.autoconfigure.JdbcTest;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestPropertySource;

@Tag("servers")
class TemporaryDatabaseTest {
    private static TestDatabase production;

    /** Has the {@code wal_level} of PostgreSQL's image. */
    private static EmbeddedPostgres container;

    @BeforeAll
    static void start() {
        production = TestDatabase.empty();
        container = EmbeddedPostgres.builder()
                .setting("wal_level", "replica")
                .setting("fsync", "off")
                .start();
    }

    @AfterAll
    static void productionWasNeverReached() {
        container.close();
        String sql = "SELECT sessions + numbackends FROM pg_stat_database WHERE datname = ?";
        var observer = new JdbcTemplate(TestDatabase.empty().dataSource());
        assertThat(observer.queryForObject(sql, Long.class, JdbcUrls.database(production.jdbcUrl())))
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(classes = {Plain.class, LazySlice.class})
    void replacesEveryConfiguredUrl(Class<?> test) {
        try (var context = SpringTests.load(test)) {
            JdbcTemplate jdbc = requireMigrated(context);
            assertThat(jdbc.queryForObject("SHOW search_path", String.class)).isEqualTo("shop");
            String password = context.getEnvironment().getRequiredProperty("spring.datasource.password");
            assertThat(production.jdbcUrl()).endsWith("&password=" + password);
            assertThat(context.getEnvironment().getProperty("reports.url"))
                    .doesNotContain(password)
                    .isEqualTo(context.getEnvironment().getProperty("spring.datasource.url"));
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Dynamic.class, Registered.class, Service.class})
    void migratesTheTestsOwnServer(Class<?> test) {
        try (var context = SpringTests.load(test)) {
            assertThat(requireMigrated(context).queryForObject("SHOW port", Integer.class))
                    .isEqualTo(container.port());
        }
    }

    @Test
    void migratesAnInlinedUrlOnlyIfItStartsAContainer() {
        try (var started = SpringTests.load(InlinedContainer.class);
                var existing = SpringTests.load(InlinedServer.class)) {
            assertThat(started.getEnvironment().getProperty("tailrace.migrate")).isEqualTo("true");
            assertThat(started.getEnvironment().getProperty("spring.flyway.url"))
                    .startsWith("jdbc:tc:");
            assertThat(existing.getEnvironment().getProperty("tailrace.migrate"))
                    .isNull();
        }
    }

    @Test
    void startsKafkaListenersOnlyIfTheTestBringsABroker() {
        try (var without = SpringTests.load(NoBroker.class);
                var with = SpringTests.load(OwnBroker.class)) {
            assertThat(without.getEnvironment().getProperty(ListenerProperties.AUTO_STARTUP))
                    .isEqualTo("false");
            assertThat(with.getEnvironment().getProperty(ListenerProperties.AUTO_STARTUP))
                    .isNull();
        }
    }

    @Test
    void refusesAnAddressInCode() {
        assertThatThrownBy(() -> SpringTests.load(InCode.class))
                .rootCause()
                .hasMessageContainingAll("bean fixed", "tailrace.test.database=configured");
    }

    @ParameterizedTest
    @ValueSource(classes = {OwnTool.class, OwnSchemaUpdate.class, Hidden.class, PipelineWithoutTailrace.class})
    void refusesToMigrateAnotherDatabase(Class<?> test) {
        Throwable refusal = catchThrowable(() -> SpringTests.load(test).close());
        assertThat(new JdbcTemplate(staging()).queryForList("TABLE pg_stat_user_tables"))
                .isEmpty();
        assertThat(refusal).rootCause().hasMessageContaining("could be migrated");
    }

    @Test
    void leavesAConfiguredDatabaseUnmigrated() {
        try (var context = SpringTests.load(Configured.class)) {
            assertThat(context.getBean(JdbcTemplate.class)
                            .queryForList("SELECT nspname FROM pg_namespace", String.class))
                    .doesNotContain("tailrace");
        }
    }

    @Test
    void clockKeepsTheApplicationsZone() throws SQLException {
        try (var context = SpringTests.load(InBerlin.class)) {
            context.getBean(TailraceTesting.class).setClock(Instant.parse("2030-01-31T23:30:00Z"));
            assertThat(LocalDate.now(context.getBean(Clock.class))).isEqualTo("2030-02-01");
        }
    }

    @Test
    void clockGivesWayToAPrimaryOne() {
        try (var context = SpringTests.load(OwnClock.class)) {
            assertThat(context.getBean(Clock.class).instant()).isEqualTo(Instant.EPOCH);
        }
    }

    private static JdbcTemplate requireMigrated(ApplicationContext context) {
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        assertThat(jdbc.queryForList("SELECT event_name FROM tailrace.outbox", String.class))
                .containsExactly("shop.opened");
        assertThat(jdbc.queryForList("TABLE pg_replication_slots")).isEmpty();
        return jdbc;
    }

    private static String inContainer(String database) {
        container.createDatabase(database);
        return container.jdbcUrlWithPassword(database) + "&sslmode=disable";
    }

    @EnableAutoConfiguration(
            excludeName = "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration")
    static class Application {}

    static class ProductionUrl implements ApplicationContextInitializer<ConfigurableApplicationContext> {
        @Override
        public void initialize(ConfigurableApplicationContext context) {
            Map<String, Object> url = Map.of(
                    "production.url", production.jdbcUrl() + "&currentSchema=shop", "spring.flyway.schemas", "shop");
            context.getEnvironment().getPropertySources().addLast(new MapPropertySource("deployment", url));
        }
    }

    @ContextConfiguration(classes = Application.class, initializers = ProductionUrl.class)
    static class Base {}

    @SpringBootTest
    static class Plain extends Base {}

    @JdbcTest(properties = "spring.main.lazy-initialization=true")
    @AutoConfigureTailrace
    static class LazySlice extends Base {}

    @Import(InBerlin.Beans.class)
    @TestPropertySource(properties = {"tailrace.migrate=false", "spring.flyway.enabled=false"})
    static class InBerlin extends LazySlice {
        static class Beans {
            @Bean
            Clock clock() {
                return Clock.system(ZoneId.of("Europe/Berlin"));
            }
        }
    }

    @Import(OwnClock.Fixed.class)
    static class OwnClock extends InBerlin {
        static class Fixed {
            @Bean
            @Primary
            Clock fixed() {
                return Clock.fixed(Instant.EPOCH, ZoneOffset.UTC);
            }
        }
    }

    static class WithoutPool {}

    @SpringBootTest(classes = WithoutPool.class)
    static class NoBroker {}

    @SpringBootTest(classes = WithoutPool.class, properties = "spring.kafka.bootstrap-servers=broker.invalid:9092")
    static class OwnBroker {}

    @SpringBootTest(classes = WithoutPool.class, properties = "spring.datasource.url=jdbc:tc:postgresql:17:///shop")
    static class InlinedContainer {}

    @SpringBootTest(
            classes = WithoutPool.class,
            properties = "spring.datasource.url=jdbc:postgresql://unused.invalid/shop")
    static class InlinedServer {}

    static class Dynamic extends Plain {
        @DynamicPropertySource
        static void address(DynamicPropertyRegistry properties) {
            properties.add("spring.datasource.url", () -> inContainer("dynamic"));
        }
    }

    @TestPropertySource(properties = {"tailrace.test.database=configured", "spring.flyway.enabled=false"})
    @AutoConfigureTailrace
    static class Configured extends Plain {
        @DynamicPropertySource
        static void address(DynamicPropertyRegistry properties) {
            properties.add("production.url", () -> inContainer("configured"));
        }
    }

    @Import(LateAddress.class)
    static class Registered extends Plain {}

    static class LateAddress implements DynamicPropertyRegistrar {
        @Override
        public void accept(DynamicPropertyRegistry properties) {
            properties.add("production.url", () -> inContainer("registered"));
        }
    }

    @Import(ServiceRegistrar.class)
    static class Service extends Plain {}

    /** Registers the bean as {@code @ServiceConnection} does. */
    static class ServiceRegistrar implements ImportBeanDefinitionRegistrar {
        @Override
        public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
            var definition = new RootBeanDefinition(Details.class, () -> new Details(inContainer("service")));
            new ContainerImageMetadata("postgres").addTo(definition);
            registry.registerBeanDefinition("details", definition);
        }
    }

    private record Details(String url) implements JdbcConnectionDetails {
        @Override
        public String getJdbcUrl() {
            return url;
        }

        @Override
        public String getUsername() {
            return "postgres";
        }

        @Override
        public String getPassword() {
            return container.password();
        }
    }

    private static DataSource staging() {
        return new DriverManagerDataSource(inContainer("staging"));
    }

    @SpringBootTest(classes = OwnTool.Beans.class)
    static class OwnTool {
        static class Beans {
            @Bean(initMethod = "migrate")
            Flyway flyway() {
                return Flyway.configure()
                        .dataSource(inContainer("staging"), "postgres", container.password())
                        .locations("none")
                        .load();
            }
        }
    }

    @SpringBootTest(classes = OwnSchemaUpdate.Beans.class)
    static class OwnSchemaUpdate {
        static class Beans {
            @Bean
            LocalContainerEntityManagerFactoryBean entities() {
                var factory = new LocalContainerEntityManagerFactoryBean();
                factory.setDataSource(staging());
                factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
                factory.setPackagesToScan("none");
                factory.getJpaPropertyMap().put("hibernate.hbm2ddl.auto", "update");
                return factory;
            }
        }
    }

    @TailracePipelineTest(classes = OwnTool.Beans.class)
    static class PipelineWithoutTailrace {}

    @Import(HiddenAddress.class)
    @TestPropertySource(properties = "spring.flyway.enabled=false")
    static class Hidden extends Plain {}

    static class HiddenAddress extends AbstractDataSource {
        @Override
        public Connection getConnection() throws SQLException {
            return staging().getConnection();
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }
    }

    @Import(FixedAddress.class)
    static class InCode extends Plain {}

    static class FixedAddress {
        @Bean
        DataSource fixed() {
            return new DelegatingDataSource(production.dataSource());
        }
    }
}
