package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.tailrace.executor.endpoint.Endpoint;

/** The gauges of an endpoint. They have no tag {@code subscription}, because all channels share it. */
public final class EndpointMetrics {

    private static final String PREFIX = HandlerMetrics.PREFIX + "endpoint.";

    private EndpointMetrics() {}

    public static void register(MeterRegistry registry, String source, Endpoint endpoint) {
        Tags tags = Tags.of("source", source, "endpoint", endpoint.origin());
        Gauge.builder(PREFIX + "window", endpoint::window)
                .description("Places that the endpoint has for requests")
                .tags(tags)
                .register(registry);
        Gauge.builder(PREFIX + "running", endpoint::running)
                .description("Rows that are being sent to the endpoint")
                .tags(tags)
                .register(registry);
        Gauge.builder(PREFIX + "full", () -> endpoint.hasWaitingRows() ? 1 : 0)
                .description("1 while rows wait for a place at the endpoint")
                .tags(tags)
                .register(registry);
    }
}
