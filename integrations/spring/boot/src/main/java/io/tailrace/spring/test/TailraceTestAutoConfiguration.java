package io.tailrace.spring.test;

import io.tailrace.client.OriginProvider;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.testing.TailraceTesting;
import java.time.Clock;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Provides the beans with which Spring tests under {@link AutoConfigureTailrace} inspect events and run commands
 * without Kafka.
 */
@AutoConfiguration
class TailraceTestAutoConfiguration {
    @Bean
    TailraceTesting tailraceTesting(
            DataSource dataSource,
            PlatformTransactionManager manager,
            Handlers handlers,
            OriginProvider origin,
            ObjectProvider<TailraceConfig> config,
            ObjectProvider<TailraceTesting> self) {
        var session =
                new TestSession(dataSource, manager, () -> self.getObject().reset());
        var builder = TailraceTesting.builder(session.connection())
                .session(session)
                .handlers(handlers)
                .origin(origin);
        config.ifAvailable(given -> builder.tables(given.sources().get(0).tables())
                .executor(given.executor())
                .schedules(given.schedules()));
        return builder.build();
    }

    /** Looks the test clock up on use, because handlers may depend on the clock. */
    @Bean
    @Primary
    Clock tailraceTestClock(ObjectProvider<TailraceTesting> testing, ContextState context) {
        InstantSource source = () -> (context.ready ? testing.getObject().clock() : Clock.systemUTC()).instant();
        return source.withZone(ZoneOffset.UTC);
    }

    @Bean
    ContextState tailraceTestContextState() {
        return new ContextState();
    }

    /** Lets beans read the clock while they are created. */
    static final class ContextState implements SmartInitializingSingleton {
        volatile boolean ready;

        @Override
        public void afterSingletonsInstantiated() {
            ready = true;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConfigCustomizer.class)
    static class RuntimeConfiguration {
        /** No part connects, so the file's connections and their secrets are not needed. Only table rows can be inspected. */
        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ConfigCustomizer tailraceTestSettings() {
            return root -> {
                Object given = root.remove("sources") instanceof List<?> list && !list.isEmpty()
                        ? list.get(0)
                        : root.get("source");
                Map<String, Object> source = new HashMap<>(Map.of("database", "unused", "user", "unused"));
                if (given instanceof Map<?, ?> keys && keys.get("tables") instanceof Map<?, ?> tables) {
                    source.put("tables", tables);
                }
                root.put("source", source);
                root.put("kafka", Map.of("bootstrap-servers", "unused.invalid:9092"));
                root.remove("outbox");
                if (root.get("schedules") instanceof Map<?, ?> schedules) {
                    root.put("schedules", withoutSources(schedules));
                }
            };
        }

        /** The test's database replaces the sources that schedules name. */
        private static Map<Object, Object> withoutSources(Map<?, ?> schedules) {
            Map<Object, Object> all = new LinkedHashMap<>(schedules);
            schedules.forEach((name, schedule) -> {
                if (schedule instanceof Map<?, ?> keys) {
                    Map<Object, Object> kept = new LinkedHashMap<>(keys);
                    kept.remove("source");
                    all.put(name, kept);
                }
            });
            return all;
        }
    }
}
