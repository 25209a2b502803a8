package io.tailrace.runtime.config;

import java.util.Map;

/** Changes a parsed configuration file before its placeholders are resolved and its keys are validated. Also runs on each reload. */
@FunctionalInterface
public interface ConfigCustomizer {

    /** @param root the top-level keys; replace a nested map instead of modifying it */
    void customize(Map<String, Object> root);
}
