package io.tailrace.spring.kafka;

import io.tailrace.client.RowType;
import io.tailrace.contract.StartRefused;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.config.MultiMethodKafkaListenerEndpoint;
import org.springframework.scheduling.annotation.Async;

/** The event types that one listener's methods take. A record can select no other class. Immutable. */
final class ListenerTypes {
    private final Map<String, Map<Integer, Class<?>>> byName = new HashMap<>();
    private final boolean takesOthers;

    ListenerTypes(MethodKafkaListenerEndpoint<?, ?> endpoint) {
        Class<?> listener = AopProxyUtils.ultimateTargetClass(endpoint.getBean());
        if (endpoint instanceof MultiMethodKafkaListenerEndpoint<?, ?> several) {
            Method fallback = several.getDefaultMethod();
            takesOthers = fallback != null && eventsOf(fallback).isEmpty();
            for (Method method : several.getMethods()) {
                requireSynchronous(method, listener);
                if (!(takesOthers && method.equals(fallback))) {
                    add(method);
                }
            }
        } else {
            takesOthers = false;
            requireSynchronous(endpoint.getMethod(), listener);
            add(endpoint.getMethod());
        }
    }

    /** Returns the types for a name without a suffix, by version. */
    Map<Integer, Class<?>> versionsOf(String name) {
        return byName.getOrDefault(name, Map.of());
    }

    /** Whether a default method takes the records of all other names. */
    boolean takesOthers() {
        return takesOthers;
    }

    private static void requireSynchronous(Method method, Class<?> listener) {
        if (AnnotatedElementUtils.hasAnnotation(AopUtils.getMostSpecificMethod(method, listener), Async.class)
                || AnnotatedElementUtils.hasAnnotation(listener, Async.class)) {
            throw new StartRefused(labelOf(method)
                    + " is asynchronous, so its events would count as handled before the work is done; remove @Async");
        }
        Class<?> result = method.getReturnType();
        if (Future.class.isAssignableFrom(result)
                || CompletionStage.class.isAssignableFrom(result)
                || result.getName().startsWith("reactor.core.publisher.")
                || KotlinDetector.isSuspendingFunction(method)) {
            throw new StartRefused(
                    labelOf(method) + " is asynchronous, so its events would lose their order and their tenant."
                            + " Finish the work in the method, and return nothing");
        }
    }

    static String labelOf(Method method) {
        return method.getDeclaringClass().getName() + "." + method.getName();
    }

    private void add(Method method) {
        String label = labelOf(method);
        List<Class<?>> events = eventsOf(method);
        if (events.isEmpty()) {
            throw new StartRefused(
                    label + " would never be called, because none of its parameters is an event. Annotate"
                            + " the payload's type with @TailraceEvent, or the method with @KafkaHandler(isDefault = true)");
        }
        for (Class<?> event : events) {
            RowType type = RowType.ofEvent(event);
            if (byName.computeIfAbsent(type.name(), _ -> new HashMap<>()).put(type.version(), event) != null) {
                throw new StartRefused(
                        "%s takes version %d of %s, as another method of its listener does. Keep one of them"
                                .formatted(label, type.version(), type.name()));
            }
        }
    }

    private static List<Class<?>> eventsOf(Method method) {
        return Stream.of(method.getParameterTypes())
                .flatMap(ListenerTypes::withPermittedSubtypes)
                .filter(type -> RowType.find(type).filter(RowType::isEvent).isPresent())
                .distinct()
                .toList();
    }

    private static Stream<Class<?>> withPermittedSubtypes(Class<?> type) {
        Stream<Class<?>> permitted = type.isSealed() ? Stream.of(type.getPermittedSubclasses()) : Stream.empty();
        return Stream.concat(Stream.of(type), permitted.flatMap(ListenerTypes::withPermittedSubtypes));
    }
}
