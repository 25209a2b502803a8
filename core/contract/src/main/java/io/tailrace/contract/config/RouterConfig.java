package io.tailrace.contract.config;

import io.tailrace.contract.retry.RetryPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * Settings of the router, which routes, schedules and retries rows.
 *
 * @param routes the routing rules for events
 * @param retry retry policy of events whose rule has none
 * @param commitInterval least time between commits, which a backlog extends up to 200 ms; empty if the time
 *     adapts to what the commits cost
 * @param threads stream threads of this instance
 * @param stateDirectory directory of the state stores; must be persistent for fast restarts
 * @param instanceId static group member id; unique per instance and stable across restarts
 * @param streamsErrorHeaders whether dead letters also carry the error headers of Kafka Streams
 */
public record RouterConfig(
        RoutesConfig routes,
        RetryPolicy retry,
        Optional<Duration> commitInterval,
        int threads,
        Path stateDirectory,
        String instanceId,
        boolean streamsErrorHeaders) {

    public RouterConfig {
        Objects.requireNonNull(routes, "routes");
        Objects.requireNonNull(retry, "retry");
        Objects.requireNonNull(stateDirectory, "stateDirectory");
        Objects.requireNonNull(instanceId, "instanceId");
        commitInterval.ifPresent(ConfigKeys.COMMIT_INTERVAL::validate);
        ConfigKeys.THREADS.validate(threads);
    }

    /** Returns a copy with the given routes and default retry policy. */
    public RouterConfig with(RoutesConfig changed, RetryPolicy policy) {
        return new RouterConfig(
                changed, policy, commitInterval, threads, stateDirectory, instanceId, streamsErrorHeaders);
    }
}
