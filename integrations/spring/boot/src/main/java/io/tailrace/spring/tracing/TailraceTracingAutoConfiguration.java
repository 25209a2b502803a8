package io.tailrace.spring.tracing;

import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import io.tailrace.client.trace.Tracing;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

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
    Tracing tailraceTracing(
            ObjectProvider<ObservationRegistry> registries, SpanHandler handler, Environment environment) {
        ObservationRegistry registry = handler.getTracer().equals(Tracer.NOOP) ? null : registries.getIfUnique();
        return registry == null || isDisabled(environment) ? null : spec -> new ObservedSpan(spec, registry, handler);
    }

    /** Boot would skip each observation, but an interceptor can still cost a row an additional claim. */
    private static boolean isDisabled(Environment environment) {
        Map<String, Boolean> enabled = Binder.get(environment)
                .bind("management.observations.enable", Bindable.mapOf(String.class, Boolean.class))
                .orElseGet(Map::of);
        return !enabled.getOrDefault("tailrace", enabled.getOrDefault("all", true))
                && enabled.entrySet().stream()
                        .noneMatch(each -> each.getKey().startsWith("tailrace.") && each.getValue());
    }
}
