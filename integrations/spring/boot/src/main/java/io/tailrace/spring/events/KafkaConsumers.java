package io.tailrace.spring.events;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.asm.Type;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the Kafka listeners that take a typed event from the application's own deserializer. Tailrace does not see the
 * objects that they receive, so it cannot tell those from new events. Thread-safe.
 */
public final class KafkaConsumers {
    /** By name, because Spring Kafka is optional. */
    private static final List<String> CONSUMERS = List.of(
            "org.springframework.kafka.annotation.KafkaListener", "org.springframework.kafka.annotation.KafkaHandler");

    private final List<Method> listeners;
    private final Map<Class<?>, List<String>> byType = new ConcurrentHashMap<>();

    /** Searches the classes of all beans, and creates none. */
    public KafkaConsumers(ConfigurableListableBeanFactory beans) {
        listeners = Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .flatMap(name -> classOf(beans, name))
                .filter(type -> !type.getName().startsWith("java."))
                .distinct()
                .flatMap(type -> listenersOf(type).stream())
                .toList();
    }

    /** Names the Kafka listener of the type that this thread is in. It would receive its own row, without end. */
    public Optional<String> runningConsumerOf(Class<?> type) {
        List<String> consumers = byType.computeIfAbsent(type, this::find);
        return consumers.isEmpty()
                ? Optional.empty()
                : StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                        .walk(frames -> frames.map(frame ->
                                        frame.getClassName() + "." + frame.getMethodName() + frame.getDescriptor())
                                .filter(consumers::contains)
                                .findFirst())
                        .map(signature -> signature.substring(0, signature.indexOf('(')));
    }

    private List<String> find(Class<?> type) {
        return listeners.stream()
                .filter(method -> parameters(method).anyMatch(type::equals))
                .map(method -> ClassUtils.getQualifiedMethodName(method) + Type.getMethodDescriptor(method))
                .toList();
    }

    /** An interface proxy hides the class, which its bean definition remembers. */
    private static Stream<Class<?>> classOf(ConfigurableListableBeanFactory beans, String name) {
        try {
            Class<?> type = beans.getType(name, false);
            Class<?> target =
                    type != null && Proxy.isProxyClass(type) ? AutoProxyUtils.determineTargetClass(beans, name) : type;
            return target == null ? Stream.empty() : Stream.of(ClassUtils.getUserClass(target));
        } catch (RuntimeException | LinkageError lacksAnOptionalClass) {
            return Stream.empty();
        }
    }

    private static List<Method> listenersOf(Class<?> type) {
        try {
            return List.of(ReflectionUtils.getUniqueDeclaredMethods(
                    type,
                    method -> !method.isBridge()
                            && isConsumer(method)
                            && !usesTailracesFactory(
                                    AnnotatedElementUtils.isAnnotated(method, CONSUMERS.getFirst()) ? method : type)));
        } catch (RuntimeException | LinkageError lacksAnOptionalClass) {
            return List.of();
        }
    }

    private static boolean isConsumer(Method method) {
        return CONSUMERS.stream().anyMatch(name -> AnnotatedElementUtils.isAnnotated(method, name));
    }

    /** That factory reports each object that it has read. */
    private static boolean usesTailracesFactory(AnnotatedElement element) {
        var listener = AnnotatedElementUtils.getMergedAnnotationAttributes(element, CONSUMERS.getFirst(), false, false);
        return listener != null && "tailraceListeners".equals(listener.get("containerFactory"));
    }

    /** Includes the type arguments, as of a list or a record of Kafka. */
    private static Stream<Class<?>> parameters(Method method) {
        return Stream.of(method.getGenericParameterTypes())
                .map(ResolvableType::forType)
                .flatMap(each -> Stream.concat(Stream.of(each), Stream.of(each.getGenerics())))
                .map(ResolvableType::toClass);
    }
}
