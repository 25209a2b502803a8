package io.tailrace.spring.tracing;

import io.micrometer.observation.Observation;
import io.micrometer.tracing.Link;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.TracingObservationHandler;
import io.micrometer.tracing.propagation.Propagator;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.W3cContext;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Turns Tailrace's observations into spans. Micrometer's own handlers add no link, and would lose the trace in an
 * application that does not propagate W3C headers. Thread-safe.
 */
final class SpanHandler implements TracingObservationHandler<SpanHandler.SpecContext> {
    private final Tracer tracer;
    private final Propagator propagator;

    /** Marks an observation as Tailrace's. */
    static final class SpecContext extends Observation.Context {
        private final SpanSpec spec;

        SpecContext(SpanSpec spec) {
            this.spec = spec;
        }
    }

    SpanHandler(Tracer tracer, Propagator propagator) {
        this.tracer = tracer;
        this.propagator = propagator;
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof SpecContext;
    }

    @Override
    public Tracer getTracer() {
        return tracer;
    }

    @Override
    public void onStart(SpecContext context) {
        SpanSpec spec = context.spec;
        boolean isAttempt = spec.kind() == SpanSpec.Kind.PROCESS;
        Span current = isAttempt ? null : tracer.currentSpan();
        Span.Builder builder = current != null
                ? tracer.spanBuilder().setParent(current.context())
                : spec.stored()
                        .map(this::childOf)
                        .orElseGet(() -> tracer.spanBuilder().setNoParent());
        if (isAttempt) {
            spec.stored().ifPresent(stored -> builder.addLink(new Link(idsOf(stored))));
        }
        getTracingContext(context)
                .setSpan(builder.name(spec.name()).kind(kindOf(spec)).start());
    }

    @Override
    public void onStop(SpecContext context) {
        Span span = getRequiredSpan(context);
        span.name(getSpanName(context));
        tagSpan(context, span);
        endSpan(context, span);
    }

    /** Empty if the application has switched the observation off. */
    Optional<W3cContext> headersOf(SpecContext context) {
        Span span = getTracingContext(context).getSpan();
        if (span == null) {
            return Optional.empty();
        }
        TraceContext ids = span.context();
        Map<String, String> headers = new HashMap<>();
        propagator.inject(ids, headers, (_, name, value) -> headers.put(name, value));
        // B3 trace ids may have only 64 bits.
        String traceparent = headers.computeIfAbsent(
                W3cContext.TRACEPARENT,
                _ -> "00-%32s-%s-%s"
                        .formatted(ids.traceId(), ids.spanId(), Boolean.TRUE.equals(ids.sampled()) ? "01" : "00")
                        .replace(' ', '0'));
        return W3cContext.parse(traceparent, headers.get(W3cContext.TRACESTATE));
    }

    /** Only a propagator can restore {@code tracestate}. */
    private Span.Builder childOf(W3cContext stored) {
        TraceContext ids = idsOf(stored);
        // Brave drops tracestate anyway, and rejects the flags 02 and 03, which OpenTelemetry writes.
        if (ids.getClass().getName().startsWith("io.micrometer.tracing.brave.")) {
            return tracer.spanBuilder().setParent(ids);
        }
        // The propagator's fields do not tell what it reads, because they include what it only writes.
        Set<String> read = new HashSet<>();
        Map<String, String> headers = stored.headers();
        Span.Builder extracted = propagator.extract(headers, (_, name) -> {
            read.add(name);
            return headers.get(name);
        });
        return read.contains(W3cContext.TRACEPARENT)
                ? extracted
                : tracer.spanBuilder().setParent(ids);
    }

    private TraceContext idsOf(W3cContext stored) {
        return tracer.traceContextBuilder()
                .traceId(stored.traceId())
                .spanId(stored.spanId())
                .sampled(stored.isSampled())
                .build();
    }

    private static Span.Kind kindOf(SpanSpec spec) {
        return switch (spec.kind()) {
            case SEND -> Span.Kind.PRODUCER;
            case PROCESS -> Span.Kind.CONSUMER;
            case WEBHOOK -> Span.Kind.CLIENT;
        };
    }
}
