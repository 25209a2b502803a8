package io.tailrace.spring.test;

import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.spring.TailraceMigrationAutoConfiguration;
import io.tailrace.spring.settings.SettingsTree;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Adapts the settings to a test in which no part runs. Public for the test starter only. */
@Configuration(proxyBeanMethods = false)
public class OfflineConfiguration {
    /** No engine would read a slot, and a container's default {@code wal_level} allows none. */
    @Bean
    TailraceMigrationAutoConfiguration.WithoutSlot tailraceWithoutSlot() {
        return new TailraceMigrationAutoConfiguration.WithoutSlot();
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
                        ? list.getFirst()
                        : root.get("source");
                Map<String, Object> source = new HashMap<>(Map.of("database", "unused", "user", "unused"));
                if (given instanceof Map<?, ?> keys && keys.get("tables") instanceof Map<?, ?> tables) {
                    source.put("tables", tables);
                }
                root.putIfAbsent("namespace", "test");
                root.put("source", source);
                root.put("kafka", Map.of("bootstrap-servers", "unused.invalid:9092"));
                root.remove("outbox");
                SettingsTree.put(root, List.of("contracts", "registry"), null);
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
