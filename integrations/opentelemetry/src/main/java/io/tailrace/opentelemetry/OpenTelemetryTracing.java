package io.tailrace.opentelemetry;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.tailrace.client.trace.OpenSpan;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.Tracing;
import io.tailrace.client.trace.W3cContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Records spans with an OpenTelemetry SDK or the Java agent. Rows hold W3C headers, whichever propagators are configured. Thread-safe. */
public final class OpenTelemetryTracing implements Tracing {
    private static final TextMapGetter<Map<String, String>> GETTER = new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(Map<String, String> headers) {
            return headers.keySet();
        }

        @Override
        public @Nullable String get(@Nullable Map<String, String> headers, String name) {
            return headers == null ? null : headers.get(name);
        }
    };

    private final Tracer tracer;

    private OpenTelemetryTracing(Tracer tracer) {
        this.tracer = tracer;
    }

    public static Tracing of(OpenTelemetry openTelemetry) {
        return new OpenTelemetryTracing(openTelemetry.getTracer("io.tailrace"));
    }

    /** Uses the Java agent, or the SDK that is already registered as the global one. */
    public static Tracing global() {
        return of(GlobalOpenTelemetry.get());
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // The returned span closes the scope.
    public OpenSpan start(SpanSpec spec) {
        boolean isAttempt = spec.kind() == SpanSpec.Kind.PROCESS;
        // What a worker's thread has inherited belongs to another row.
        Context parent = isAttempt ? Context.root() : Context.current();
        if (spec.stored().isPresent()
                && !Span.fromContext(parent).getSpanContext().isValid()) {
            parent = W3CTraceContextPropagator.getInstance()
                    .extract(parent, spec.stored().get().headers(), GETTER);
        }
        SpanBuilder builder = tracer.spanBuilder(spec.name()).setParent(parent).setSpanKind(kindOf(spec));
        spec.attributes().forEach(builder::setAttribute);
        if (isAttempt && spec.stored().isPresent()) {
            builder.addLink(Span.fromContext(parent).getSpanContext());
        }
        Span span = builder.startSpan();
        return new ScopedSpan(span, parent.with(span).makeCurrent());
    }

    private static SpanKind kindOf(SpanSpec spec) {
        return switch (spec.kind()) {
            case SEND -> SpanKind.PRODUCER;
            case PROCESS -> SpanKind.CONSUMER;
            case WEBHOOK -> SpanKind.CLIENT;
        };
    }

    private record ScopedSpan(Span span, Scope scope) implements OpenSpan {
        @Override
        public Optional<W3cContext> context() {
            Map<String, String> headers = new HashMap<>();
            W3CTraceContextPropagator.getInstance()
                    .inject(Context.root().with(span), headers, (_, name, value) -> headers.put(name, value));
            return W3cContext.parse(headers.get(W3cContext.TRACEPARENT), headers.get(W3cContext.TRACESTATE));
        }

        @Override
        public void set(String attribute, String value) {
            span.setAttribute(attribute, value);
        }

        @Override
        public void set(String attribute, long value) {
            span.setAttribute(attribute, value);
        }

        @Override
        public void fail(String errorType) {
            span.setAttribute("error.type", errorType).setStatus(StatusCode.ERROR);
        }

        @Override
        public void close() {
            scope.close();
            span.end();
        }
    }
}
