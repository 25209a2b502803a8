package io.tailrace.spring;

import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.tailrace.client.OriginProvider;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.handler.RunningCommand;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.core.Authentication;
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
            return inner -> () -> {
                Authentication user = SecurityContextHolder.getContext().getAuthentication();
                if (user == null || !user.isAuthenticated() || user instanceof AnonymousAuthenticationToken) {
                    return inner.current();
                }
                // A comma would split one authority into two roles.
                String roles = user.getAuthorities().stream()
                        .map(authority -> Objects.toString(authority.getAuthority(), ""))
                        .filter(role -> !role.isEmpty() && !role.contains(",") && isStorable(role, Origin.MAX_ROLES))
                        .collect(Collectors.joining(","));
                // A name must not fail the transaction, and an altered one could be another user's.
                String name = user.getName();
                return new Origin(
                        null,
                        name != null && isStorable(name, Origin.MAX_ID) ? name : null,
                        roles.isEmpty() ? null : roles,
                        null,
                        null,
                        null);
            };
        }

        private static boolean isStorable(String text, int maxLength) {
            return text.length() <= maxLength
                    && text.indexOf('\0') < 0
                    && StandardCharsets.UTF_8.newEncoder().canEncode(text);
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
