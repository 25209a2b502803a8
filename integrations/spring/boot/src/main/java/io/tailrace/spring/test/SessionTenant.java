package io.tailrace.spring.test;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Compares the tenant of an open Hibernate session with the thread's. It uses reflection, because Hibernate is no dependency. */
final class SessionTenant {
    private static final String RESOLVER = "factory.currentTenantIdentifierResolver";

    private SessionTenant() {}

    /** Describes the difference, if a new session would belong to another tenant. */
    static Optional<String> mismatch(Object session) {
        BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(session);
        Object resolver = bean.isReadableProperty(RESOLVER) ? bean.getPropertyValue(RESOLVER) : null;
        if (resolver == null) {
            return Optional.empty();
        }
        Method resolve = ClassUtils.getMethod(
                Objects.requireNonNull(bean.getPropertyType(RESOLVER)), "resolveCurrentTenantIdentifier");
        Object wanted = ReflectionUtils.invokeMethod(resolve, resolver);
        Object bound = bean.getPropertyValue("tenantIdentifierValue");
        return Objects.equals(wanted, bound)
                ? Optional.empty()
                : Optional.of("A handler must run for the tenant %s, but its Hibernate session was opened for %s."
                        .formatted(wanted, bound));
    }
}
