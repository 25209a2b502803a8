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
 * @param setsAside whether events that no executor handles in any version are set aside after two minutes, whatever the
 *     policy and the timeout say; true if the configuration states neither
 */
public record MissingConfig(
        MissingHandler onMissingHandler, Map<String, String> switchedOff, Duration timeout, boolean setsAside) {

    /** Events without a handler are set aside, a new version waits for the default timeout, and no name is disabled. */
    public static final MissingConfig DEFAULT =
            new MissingConfig(MissingHandler.DEAD, Map.of(), ExecutorConfig.MISSING_HANDLER_TIMEOUT, true);

    public MissingConfig {
        Objects.requireNonNull(onMissingHandler, "onMissingHandler");
        switchedOff = Map.copyOf(switchedOff);
        ConfigKeys.SUBSCRIPTION_MISSING_HANDLER_TIMEOUT.validate(timeout);
    }

    /** States the policy and the timeout, which then apply to all events without a handler. */
    public MissingConfig(MissingHandler onMissingHandler, Map<String, String> switchedOff, Duration timeout) {
        this(onMissingHandler, switchedOff, timeout, false);
    }
}
