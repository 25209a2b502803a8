package io.tailrace.spring.tracing;

import io.micrometer.common.KeyValue;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.tailrace.client.trace.OpenSpan;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.W3cContext;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** A span as a Micrometer observation, so that the application's filters apply to it and its HTTP clients continue it. */
final class ObservedSpan implements OpenSpan {
    /** These also become tags of timers. Row names do not, because an application may have any number of them. */
    private static final Set<String> BOUNDED = Set.of("tailrace.outcome", "server.address");

    private final SpanHandler handler;
    private final SpanHandler.SpecContext context;
    private final Observation observation;
    private final Observation.Scope scope;

    ObservedSpan(SpanSpec spec, ObservationRegistry registry, SpanHandler handler) {
        SpanHandler.SpecContext described = new SpanHandler.SpecContext(spec);
        this.handler = handler;
        this.context = described;
        this.observation = Observation.createNotStarted(
                        "tailrace." + spec.kind().name().toLowerCase(Locale.ROOT), () -> described, registry)
                .contextualName(spec.name());
        spec.attributes().forEach(this::set);
        this.scope = observation.start().openScope();
    }

    @Override
    public Optional<W3cContext> context() {
        return handler.headersOf(context);
    }

    @Override
    public void set(String attribute, String value) {
        if (BOUNDED.contains(attribute)) {
            observation.lowCardinalityKeyValue(KeyValue.of(attribute, value));
        } else {
            observation.highCardinalityKeyValue(KeyValue.of(attribute, value));
        }
    }

    @Override
    public void set(String attribute, long value) {
        set(attribute, Long.toString(value));
    }

    @Override
    public void fail(String errorType) {
        set("error.type", errorType);
        observation.error(new Failure(errorType));
    }

    @Override
    public void close() {
        scope.close();
        observation.stop();
    }

    /** Micrometer marks a span as failed only for an exception. */
    private static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Failure(String errorType) {
            super(errorType, null, false, false);
        }
    }
}
