package io.tailrace.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.DatabaseInitializerDetector;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitializationDetector;
import org.springframework.util.ClassUtils;

/** Places Tailrace's beans in Boot's order of database initialization, which also holds under lazy initialization. */
final class InitializationOrder {
    private static final String SCHEMA = TailraceMigrationAutoConfiguration.SCHEMA_BEAN;

    private InitializationOrder() {}

    /** Makes JPA, {@code JdbcTemplate} and the like wait for Tailrace's schema. */
    static final class Initializer implements DatabaseInitializerDetector {
        @Override
        public Set<String> detect(ConfigurableListableBeanFactory beans) {
            return beans.containsBeanDefinition(SCHEMA) && SpringMigration.canRunEarly(beans)
                    ? Set.of(SCHEMA)
                    : Set.of();
        }

        /** After Flyway and Liquibase, which get the first chance to migrate it, and before {@code schema.sql}. */
        @Override
        public int getOrder() {
            return 100;
        }
    }

    /** Makes the beans that publish or run handlers wait for all migrations. */
    static final class Dependents implements DependsOnDatabaseInitializationDetector {
        @Override
        public Set<String> detect(ConfigurableListableBeanFactory beans) {
            Set<String> names = new HashSet<>();
            // Only if the start can bring the schema, because a Flyway callback that injects it then forms a cycle.
            if (beans.containsBeanDefinition(SCHEMA)
                    || ClassUtils.isPresent("io.tailrace.migrations.ToolSettings", beans.getBeanClassLoader())) {
                names.addAll(List.of(beans.getBeanNamesForType(TailraceTemplate.class, true, false)));
            }
            // By name, because its class needs the runtime.
            names.add("tailraceLifecycle");
            names.add(TailraceMigrationAutoConfiguration.CHECK_BEAN);
            names.add("tailraceDeclares");
            if (!SpringMigration.canRunEarly(beans)) {
                names.add(SCHEMA);
            }
            names.removeIf(name -> !beans.containsBeanDefinition(name));
            return names;
        }
    }
}
