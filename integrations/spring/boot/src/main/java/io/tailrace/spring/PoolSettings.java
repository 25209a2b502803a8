package io.tailrace.spring;

import io.tailrace.contract.config.Secret;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeansException;
import org.springframework.beans.PropertyAccessorFactory;

/** Reads the address and the login with which the application's data source would connect now. Thread-safe. */
record PoolSettings(DataSource pool) {
    private static final System.Logger LOG = System.getLogger(PoolSettings.class.getName());

    @Nullable
    String url() {
        return property("jdbcUrl", "url");
    }

    @Nullable
    String user() {
        return property("credentialsProvider.credentials.username", "username", "user");
    }

    /** Tomcat's pool returns a notice from its own getter. */
    @Nullable
    String password() {
        return property("credentialsProvider.credentials.password", "poolProperties.password", "password");
    }

    /** Returns the driver's properties, or null if the URL is not PostgreSQL's. The URL overrides the login, as in the driver. */
    @Nullable
    Properties parse(String url, @Nullable String user, @Nullable String password) {
        Properties defaults = new Properties();
        HikariPools.driverProperties(pool).forEach((name, value) -> defaults.put(name, value.toString()));
        if (user != null) {
            defaults.put("user", user);
        }
        if (password != null && !password.isEmpty()) {
            defaults.put("password", password);
        }
        return Driver.parseURL(url, defaults);
    }

    /** Returns a driver property that follows the pool, unless the pool has another user from the start. */
    Secret follow(Properties first, String name) {
        String value = first.getProperty(name, "");
        return current(first, "user").equals(Optional.ofNullable(first.getProperty("user")))
                ? Secret.of(value, () -> current(first, name))
                : Secret.of(value);
    }

    /** A routing or refreshed data source may lead to another server, whose login must not be sent to the first. */
    private Optional<String> current(Properties first, String name) {
        try {
            return Optional.ofNullable(url())
                    .map(url -> name.equals("user") ? parse(url, user(), null) : parse(url, null, password()))
                    .filter(now -> Stream.of("PGHOST", "PGPORT", "PGDBNAME")
                            .allMatch(key -> Objects.equals(now.getProperty(key), first.getProperty(key))))
                    .map(now -> now.getProperty(name));
        } catch (RuntimeException e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The login of the DataSource cannot be read, so the last one is used: {0}",
                    e.getClass().getName());
            return Optional.empty();
        }
    }

    private @Nullable String property(String... paths) {
        BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(HikariPools.target(pool));
        for (String path : paths) {
            try {
                if (bean.getPropertyValue(path) instanceof String value) {
                    return value;
                }
            } catch (BeansException absent) {
                // This kind of pool lacks the property, or does not give it away.
            }
        }
        return null;
    }
}
