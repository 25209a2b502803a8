package io.tailrace.spring;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.Properties;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Reads and controls the application's JDBC connection pool if it is HikariCP, an optional dependency. Other pools are
 * left alone.
 */
final class HikariPools {
    private static final boolean PRESENT =
            ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource", HikariPools.class.getClassLoader());

    private HikariPools() {}

    static int maximumSize(DataSource source) {
        HikariDataSource pool = unwrap(source);
        return pool == null ? Integer.MAX_VALUE : pool.getMaximumPoolSize();
    }

    static boolean isHikari(DataSource source) {
        return unwrap(source) != null;
    }

    /** Returns the pool behind a proxy, or else the data source itself. */
    static Object target(DataSource source) {
        Object pool = unwrap(source);
        return pool == null ? source : pool;
    }

    static Properties driverProperties(DataSource source) {
        HikariDataSource pool = unwrap(source);
        return pool == null ? new Properties() : pool.getDataSourceProperties();
    }

    /** Closes idle connections now, and the others when they are returned. */
    static void evictAll(DataSource source) {
        HikariDataSource pool = unwrap(source);
        if (pool != null && pool.getHikariPoolMXBean() != null) {
            pool.getHikariPoolMXBean().softEvictConnections();
        }
    }

    private static @Nullable HikariDataSource unwrap(DataSource source) {
        try {
            return PRESENT && source.isWrapperFor(HikariDataSource.class)
                    ? source.unwrap(HikariDataSource.class)
                    : null;
        } catch (SQLException cannotUnwrap) {
            return null;
        }
    }
}
