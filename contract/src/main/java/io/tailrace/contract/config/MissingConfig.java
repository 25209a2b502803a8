package io.tailrace.contract.config;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import java.util.Map;
import java.util.Objects;

/**
 * Configures how a subscription treats events whose handler is missing or disabled in this process.
 *
 * @param onMissingHandler treatment of events without a registered handler
 * @param switchedOff disabled event names or patterns, each with a reason; their events wait
 */
public record MissingConfig(MissingHandler onMissingHandler, Map<String, String> switchedOff) {

    /** Events without a handler become dead letters, and no name is disabled. */
    public static final MissingConfig DEFAULT = new MissingConfig(MissingHandler.DEAD, Map.of());

    public MissingConfig {
        Objects.requireNonNull(onMissingHandler, "onMissingHandler");
        switchedOff = Map.copyOf(switchedOff);
    }
}
