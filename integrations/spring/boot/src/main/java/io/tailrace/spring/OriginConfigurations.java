package io.tailrace.spring;

import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.tailrace.client.OriginProvider;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.handler.RunningCommand;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.security.core.context.SecurityContextHolder;

/**
 * Spring configurations that take a new row's user and trace context from the security and tracing libraries on the
 * class path.
 */
final class OriginConfigurations {
    private OriginConfigurations() {}

    /** Wraps the provider built so far. */
    interface OriginDecorator {
        OriginProvider decorate(OriginProvider inner);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SecurityContextHolder.class)
    static class FromSecurity {
        @Bean
        @Order(1)
        OriginDecorator tailraceSecurityOrigin() {
            return inner -> () -> StoredUser.write(StoredUser.current(), inner.current());
        }
    }

    /** Overrides a running handler's tenant, because a job may work for each tenant in turn. */
    static OriginProvider withTenant(OriginProvider inner, @Nullable TenantHolder holder) {
        if (holder == null) {
            return inner;
        }
        return () -> {
            Origin origin = inner.current();
            return new Origin(
                    holder.get(),
                    origin.userId(),
                    origin.userRoles(),
                    origin.correlationId(),
                    origin.causationId(),
                    origin.traceparent());
        };
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RunningCommand.class)
    static class FromHandler {
        @Bean
        @Order(2)
        OriginDecorator tailraceHandlerOrigin() {
            return RunningCommand::originOr;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Tracer.class)
    static class FromTracer {
        @Bean
        @Order(3)
        OriginDecorator tailraceTracerOrigin(ObjectProvider<Tracer> tracers) {
            Tracer tracer = tracers.getIfUnique();
            return inner -> tracer == null
                    ? inner
                    : () -> withTrace(
                            inner.current(), tracer.currentTraceContext().context());
        }

        static Origin withTrace(Origin origin, @Nullable TraceContext trace) {
            if (origin.traceparent() != null || trace == null || trace.traceId().matches("0*")) {
                return origin;
            }
            // B3 trace ids may have only 64 bits.
            String traceparent = "00-%32s-%s-%s"
                    .formatted(trace.traceId(), trace.spanId(), Boolean.TRUE.equals(trace.sampled()) ? "01" : "00")
                    .replace(' ', '0');
            return new Origin(
                    origin.tenantId(),
                    origin.userId(),
                    origin.userRoles(),
                    origin.correlationId(),
                    origin.causationId(),
                    traceparent);
        }
    }
}
