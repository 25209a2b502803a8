package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/**
 * Refuses the start of a test or local run before it migrates a PostgreSQL database that is not its own. It checks
 * Tailrace's data source, the one that Boot initializes, and those of Flyway, Liquibase and JPA's schema generation. Public
 * for the starters only. Thread-safe.
 */
public final class MigrationGuard implements BeanPostProcessor {
    /** Where Spring's wrappers, Hikari and routing data sources keep their targets. */
    private static final List<String> TARGETS =
            List.of("targetDataSource", "dataSource", "resolvedDefaultDataSource", "resolvedDataSources");

    private static final List<String> GENERATION =
            List.of("hibernate.hbm2ddl.auto", "jakarta.persistence.schema-generation.database.action");

    private final ConfigurableListableBeanFactory beans;
    private final Predicate<String> forMain;
    private final Predicate<String> forTools;
    private final String advice;

    /** The connections of a {@code jdbc:tc:} URL report an address that nobody has configured. */
    private volatile boolean hasContainerUrl;

    /**
     * @param forMain accepts the JDBC URLs that Tailrace's data source and the primary one may have
     * @param forTools accepts those that the application's tools may migrate
     */
    public MigrationGuard(
            ConfigurableListableBeanFactory beans,
            Predicate<String> forMain,
            Predicate<String> forTools,
            String advice) {
        this.beans = beans;
        this.forMain = forMain;
        this.forTools = forTools;
        this.advice = advice;
    }

    /** Returns the values of these properties in a data source and in those behind it, without connecting. */
    public static Stream<String> settingsOf(Object source, List<String> properties) {
        if (source instanceof Map<?, ?> targets) {
            return targets.values().stream().flatMap(target -> settingsOf(target, properties));
        }
        return Stream.concat(
                read(source, TARGETS).flatMap(target -> settingsOf(target, properties)),
                read(source, properties).map(Object::toString));
    }

    /** False for a URL with which Testcontainers starts a server. */
    public static boolean isPostgres(String url) {
        return url.matches("(?s)jdbc:(?!tc:)([\\w-]+:)*postgresql:.*");
    }

    /** These beans may migrate while they are initialized. */
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof TailraceDatabase database) {
            check(name, database.dataSource(), forMain);
        } else if (migrates(bean)) {
            read(bean, List.of("dataSource", "configuration.dataSource"))
                    .forEach(source -> check(name, (DataSource) source, forTools));
        }
        return bean;
    }

    /** Only now does a pool have its properties. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof DataSource source) {
            if (urlsOf(source).stream().anyMatch(url -> url.startsWith("jdbc:tc:"))) {
                hasContainerUrl = true;
            }
            if (isMain(name)) {
                check(name, source, forMain);
            }
        }
        return bean;
    }

    private boolean isMain(String name) {
        return beans.containsBeanDefinition(name)
                && (beans.getBeanDefinition(name).isPrimary()
                        || beans.findAnnotationOnBean(name, TailraceDataSource.class, false) != null
                        || Stream.of(beans.getBeanNamesForType(DataSource.class, true, false))
                                .allMatch(other -> other.equals(name) || isSecondary(other)));
    }

    private boolean isSecondary(String name) {
        return beans.containsBeanDefinition(name)
                && beans.getBeanDefinition(name) instanceof AbstractBeanDefinition bean
                && (!bean.isAutowireCandidate() || !bean.isDefaultCandidate() || bean.isFallback());
    }

    static boolean migrates(Object bean) {
        if (is(bean, "org.springframework.orm.jpa.AbstractEntityManagerFactoryBean")) {
            return read(bean, List.of("jpaPropertyMap", "jpaVendorAdapter.jpaPropertyMap"))
                    .flatMap(settings ->
                            GENERATION.stream().map(key -> String.valueOf(((Map<?, ?>) settings).get(key))))
                    .anyMatch(action -> action.matches("(?i).*(create|drop|update|truncate).*"));
        }
        if (is(bean, "liquibase.integration.spring.SpringLiquibase")) {
            // The field has no getter.
            return Boolean.TRUE.equals(
                    PropertyAccessorFactory.forDirectFieldAccess(bean).getPropertyValue("shouldRun"));
        }
        return is(bean, "org.flywaydb.core.Flyway");
    }

    /** By name, because these libraries are optional. */
    private static boolean is(Object bean, String className) {
        for (Class<?> type = bean.getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().equals(className)) {
                return true;
            }
        }
        return false;
    }

    private void check(String name, DataSource source, Predicate<String> isOwn) {
        List<String> urls = urlsOf(source);
        Stream<String> reached = urls.isEmpty() && !hasContainerUrl ? urlOfAConnection(source) : urls.stream();
        if (reached.anyMatch(url -> isPostgres(url) && !isOwn.test(url))) {
            // The URL may contain a password.
            throw new StartRefused(
                    "the bean %s connects to a database that was not started for this run, and that could be migrated: %s"
                            .formatted(name, advice));
        }
    }

    private static List<String> urlsOf(DataSource source) {
        return settingsOf(source, List.of("jdbcUrl", "url")).toList();
    }

    private static Stream<String> urlOfAConnection(DataSource source) {
        try (Connection connection = source.getConnection()) {
            return Stream.ofNullable(connection.getMetaData().getURL());
        } catch (SQLException | RuntimeException _) {
            // A migration gets no connection either, as from a mock.
            return Stream.empty();
        }
    }

    private static Stream<Object> read(Object source, List<String> properties) {
        BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(source);
        return properties.stream()
                .filter(bean::isReadableProperty)
                .flatMap(property -> Stream.ofNullable(bean.getPropertyValue(property)));
    }
}
