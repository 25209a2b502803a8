package io.tailrace.contract.config;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * Configures how a subscription treats events whose handler is missing or disabled in this process.
 *
 * @param onMissingHandler treatment of events without a registered handler
 * @param switchedOff disabled event names or patterns, each with a reason; their events wait
 * @param timeout how long a name waits for a handler before {@link MissingHandler#DEAD} applies
 */
public record MissingConfig(MissingHandler onMissingHandler, Map<String, String> switchedOff, Duration timeout) {

    /** Events without a handler wait for the default timeout, and no name is disabled. */
    public static final MissingConfig DEFAULT =
            new MissingConfig(MissingHandler.DEAD, Map.of(), ExecutorConfig.MISSING_HANDLER_TIMEOUT);

    public MissingConfig {
        Objects.requireNonNull(onMissingHandler, "onMissingHandler");
        switchedOff = Map.copyOf(switchedOff);
        ConfigKeys.SUBSCRIPTION_MISSING_HANDLER_TIMEOUT.validate(timeout);
    }
}
