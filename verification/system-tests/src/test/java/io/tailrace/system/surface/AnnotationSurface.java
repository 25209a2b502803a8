package io.tailrace.system.surface;

import java.lang.annotation.Annotation;
import java.lang.annotation.Documented;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Lists an annotation's targets, retention, meta-annotations and defaults, for the compatibility check. An element
 * without a default is a requirement, so a released annotation can gain only elements that have one.
 */
final class AnnotationSurface {

    private AnnotationSurface() {}

    /** Returns the lines without their subject. */
    static List<String> of(Class<?> type) {
        List<String> lines = new ArrayList<>();
        if (!type.isAnnotationPresent(Target.class)) {
            lines.add("may annotate any declaration");
        }
        for (Annotation meta : type.getAnnotations()) {
            if (meta instanceof Target target) {
                Stream.of(target.value()).forEach(place -> lines.add("may annotate " + place));
            } else if (meta instanceof Retention retention) {
                lines.add("has retention " + retention.value());
            } else if (!(meta instanceof Documented)) {
                lines.add("has @" + meta.annotationType().getSimpleName());
            }
        }
        for (Method element : type.getDeclaredMethods()) {
            Object value = element.getDefaultValue();
            lines.add(
                    value == null
                            ? "must set " + element.getName()
                            : element.getName() + " is by default " + text(value));
        }
        return lines;
    }

    private static String text(@Nullable Object value) {
        if (value instanceof Annotation nested) {
            return "@" + nested.annotationType().getSimpleName() + "(" + statedElements(nested) + ")";
        }
        if (value != null && value.getClass().isArray()) {
            return IntStream.range(0, Array.getLength(value))
                    .mapToObj(i -> text(Array.get(value, i)))
                    .collect(Collectors.joining(", ", "{", "}"));
        }
        return value instanceof String ? "\"" + value + "\"" : String.valueOf(value);
    }

    /** Omits the defaults, so that a new element of the nested annotation changes no line of the outer one. */
    private static String statedElements(Annotation annotation) {
        Set<String> stated = new TreeSet<>();
        for (Method element : annotation.annotationType().getDeclaredMethods()) {
            Object value = ReflectionSupport.invokeMethod(element, annotation);
            if (!Objects.deepEquals(value, element.getDefaultValue())) {
                stated.add(element.getName() + " = " + text(value));
            }
        }
        return String.join(", ", stated);
    }
}
