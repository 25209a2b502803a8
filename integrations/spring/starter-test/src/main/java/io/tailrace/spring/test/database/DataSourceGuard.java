package io.tailrace.spring.test.database;

import io.tailrace.contract.StartRefused;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;

/** Refuses a PostgreSQL DataSource whose address no property could replace, before anything is migrated in it. */
record DataSourceGuard(DatabaseProperties database) implements BeanFactoryPostProcessor, BeanPostProcessor, Ordered {
    private static final List<String> ADDRESSES = List.of("jdbcUrl", "url", "dataSourceClassName");

    /** Where Spring's wrappers, Hikari and routing data sources keep their targets. */
    private static final List<String> TARGETS =
            List.of("targetDataSource", "dataSource", "resolvedDefaultDataSource", "resolvedDataSources");

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        database.beansAreDefined();
    }

    /** Precedes the libraries that wrap a pool. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof DataSource && isForeign(bean)) {
            // The URL may contain a password.
            throw new StartRefused(
                    ("the DataSource %s does not take its URL from a property or a service connection, so the test would reach"
                                    + " its database: read the URL from a property, or set tailrace.test.database=configured to use that database")
                            .formatted(name));
        }
        return bean;
    }

    private boolean isForeign(Object source) {
        if (source instanceof Map<?, ?> targets) {
            return targets.values().stream().anyMatch(this::isForeign);
        }
        return read(source, TARGETS).anyMatch(this::isForeign)
                || read(source, ADDRESSES)
                        .map(Object::toString)
                        .anyMatch(address -> address.startsWith("org.postgresql.")
                                || (JdbcUrls.isPostgres(address) && !database.isTemporary(address)));
    }

    private static Stream<Object> read(Object source, List<String> properties) {
        BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(source);
        return properties.stream()
                .filter(bean::isReadableProperty)
                .flatMap(property -> Stream.ofNullable(bean.getPropertyValue(property)));
    }
}
