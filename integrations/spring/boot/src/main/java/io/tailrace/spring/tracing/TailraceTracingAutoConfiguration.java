package io.tailrace.spring.tracing;

import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import io.tailrace.client.trace.Tracing;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;

/** Provides {@link Tracing} if the application has a Micrometer tracer. */
@AutoConfiguration
@ConditionalOnClass(Tracer.class)
@ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
public class TailraceTracingAutoConfiguration {

    /** Boot gives an observation to the first tracing handler that supports it, and its own supports all. */
    @Bean
    @Order(0)
    SpanHandler tailraceSpanHandler(ObjectProvider<Tracer> tracer, ObjectProvider<Propagator> propagator) {
        return new SpanHandler(tracer.getIfUnique(() -> Tracer.NOOP), propagator.getIfUnique(() -> Propagator.NOOP));
    }

    /** Null if tracing is off. No condition can tell, because Boot declares a tracer even without a tracing library. */
    @Bean
    @ConditionalOnMissingBean
    @Nullable
    Tracing tailraceTracing(ObjectProvider<ObservationRegistry> registries, SpanHandler handler) {
        ObservationRegistry registry = handler.getTracer().equals(Tracer.NOOP) ? null : registries.getIfUnique();
        return registry == null ? null : spec -> new ObservedSpan(spec, registry, handler);
    }
}
