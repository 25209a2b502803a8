package io.tailrace.contract.config;

import io.tailrace.contract.retry.RetryPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * Settings of the router, which routes, schedules and retries rows.
 *
 * @param routes the routing rules for events
 * @param retry retry policy of events whose rule has none
 * @param commitInterval least time between commits, which a backlog extends up to 200 ms; replaced by a time that
 *     adapts if {@code pacesCommits} is set
 * @param threads stream threads of this instance
 * @param stateDirectory directory of the state stores; must be persistent for fast restarts
 * @param instanceId static group member id; unique per instance and stable across restarts
 * @param streamsErrorHeaders whether dead letters also carry the error headers of Kafka Streams
 * @param pacesCommits whether the time between commits adapts to what they cost
 */
public record RouterConfig(
        RoutesConfig routes,
        RetryPolicy retry,
        Duration commitInterval,
        int threads,
        Path stateDirectory,
        String instanceId,
        boolean streamsErrorHeaders,
        boolean pacesCommits) {

    public RouterConfig {
        Objects.requireNonNull(routes, "routes");
        Objects.requireNonNull(retry, "retry");
        Objects.requireNonNull(stateDirectory, "stateDirectory");
        Objects.requireNonNull(instanceId, "instanceId");
        ConfigKeys.COMMIT_INTERVAL.validate(commitInterval);
        ConfigKeys.THREADS.validate(threads);
    }

    /** Returns a copy with the given routes and default retry policy. */
    public RouterConfig with(RoutesConfig changed, RetryPolicy policy) {
        return new RouterConfig(
                changed,
                policy,
                commitInterval,
                threads,
                stateDirectory,
                instanceId,
                streamsErrorHeaders,
                pacesCommits);
    }
}
