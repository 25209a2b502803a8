package io.tailrace.executor.method;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A method with {@link OnCommand}, {@link OnEvent} or {@link Recurring}. For Tailrace's own modules.
 *
 * @param owner the class that has or inherits the method
 * @param method the implementation, which may have the annotation from a method that it overrides
 * @param parameters with the owner's type arguments in place of type variables
 */
public record AnnotatedMethod(Class<?> owner, Method method, Annotation annotation, List<Type> parameters) {

    /** Returns one entry for each annotation, sorted by the method's name. An override's annotations replace the inherited ones. */
    public static List<AnnotatedMethod> of(Class<?> owner) {
        List<Class<?>> types = hierarchy(owner);
        if (types.stream()
                .flatMap(AnnotatedMethod::written)
                .allMatch(method -> annotations(method).isEmpty())) {
            return List.of();
        }
        Map<Type, Type> arguments = typeArguments(types);
        Map<String, Method> implementations = new HashMap<>();
        Map<String, List<AnnotatedMethod>> found = new TreeMap<>();
        for (Method method : types.stream().flatMap(AnnotatedMethod::written).toList()) {
            List<Type> parameters = Stream.of(method.getGenericParameterTypes())
                    .map(type -> arguments.getOrDefault(type, type))
                    .toList();
            String signature = method.getName() + parameters;
            Method implementation = implementations.computeIfAbsent(signature, _ -> method);
            List<AnnotatedMethod> entries = annotations(method).stream()
                    .map(annotation -> new AnnotatedMethod(owner, implementation, annotation, parameters))
                    .toList();
            if (!entries.isEmpty()) {
                found.putIfAbsent(signature, entries);
            }
        }
        return found.values().stream().flatMap(List::stream).toList();
    }

    /** Returns whether the method runs outside the row's transaction. */
    public boolean isExternal() {
        return (annotation instanceof OnCommand command && command.external())
                || (annotation instanceof Recurring recurring && recurring.external());
    }

    /** Returns a text such as {@code shop.Orders.remind(SendReminder)}. */
    @Override
    public String toString() {
        return Stream.of(method.getParameterTypes())
                .map(Class::getSimpleName)
                .collect(Collectors.joining(", ", owner.getName() + "." + method.getName() + "(", ")"));
    }

    /** Leaves out bridge methods, to which the compiler copies annotations. */
    private static Stream<Method> written(Class<?> type) {
        return Stream.of(type.getDeclaredMethods()).filter(method -> !method.isSynthetic() && !method.isBridge());
    }

    private static List<Annotation> annotations(Method method) {
        return Stream.of(method.getDeclaredAnnotations())
                .filter(each -> each instanceof OnCommand || each instanceof OnEvent || each instanceof Recurring)
                .toList();
    }

    /** Classes precede interfaces, and each type precedes its supertypes. */
    private static List<Class<?>> hierarchy(Class<?> owner) {
        Set<Class<?>> types = new LinkedHashSet<>();
        for (Class<?> type = owner; type != null && type != Object.class; type = type.getSuperclass()) {
            types.add(type);
        }
        List.copyOf(types).forEach(type -> appendInterfaces(type, types));
        return List.copyOf(types);
    }

    private static void appendInterfaces(Class<?> type, Set<Class<?>> types) {
        for (Class<?> parent : type.getInterfaces()) {
            types.remove(parent);
            types.add(parent);
            appendInterfaces(parent, types);
        }
    }

    private static Map<Type, Type> typeArguments(List<Class<?>> types) {
        Map<Type, Type> arguments = new HashMap<>();
        for (Class<?> type : types) {
            for (Type parent : Stream.concat(
                            Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                    .toList()) {
                if (parent instanceof ParameterizedType generic) {
                    Type[] variables = ((Class<?>) generic.getRawType()).getTypeParameters();
                    Type[] values = generic.getActualTypeArguments();
                    for (int i = 0; i < variables.length; i++) {
                        arguments.put(variables[i], arguments.getOrDefault(values[i], values[i]));
                    }
                }
            }
        }
        return arguments;
    }
}
