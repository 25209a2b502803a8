package io.tailrace.spring.test.database;

import io.tailrace.runtime.config.ConfigCustomizer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.core.Ordered;

/** Removes the configured source's address, so that the parts which a test starts take it from the test's pool. */
final class SourceOfPool implements ConfigCustomizer, Ordered {
    @Override
    public void customize(Map<String, Object> root) {
        Object given = root.remove("sources") instanceof List<?> list && !list.isEmpty()
                ? list.getFirst()
                : root.get("source");
        Map<Object, Object> source = given instanceof Map<?, ?> keys ? new HashMap<>(keys) : new HashMap<>();
        source.keySet().retainAll(List.of("name", "tables"));
        root.put("source", source);
        root.putIfAbsent("namespace", "test");
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
