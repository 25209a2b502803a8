package io.tailrace.client;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a class's declaration says about its JSON. Annotations are known by name, because the client depends on no mapper.
 * All names are {@linkplain #plain plain}. Immutable.
 *
 * @param properties the fields that the application has not excluded from the JSON, those of superclasses first
 * @param names what a mapper can write for the class without settings of its own
 */
record PayloadClass(List<Property> properties, Set<String> names) {

    /** Annotations with which the application has itself decided whether and how something is written. */
    private static final Pattern DECIDED = Pattern.compile(
            "Json(?!Include$|Type|SubTypes|Naming|Property|Alias|Getter|Setter|Deserialize|ClassDescription).*|.*Transient");

    private static final String IGNORED_NAMES = "JsonIgnoreProperties";
    private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"");

    private static final ClassValue<PayloadClass> CLASSES = new ClassValue<>() {
        @Override
        protected PayloadClass computeValue(Class<?> type) {
            try {
                return read(type);
            } catch (NoClassDefFoundError lacksALibrary) {
                return new PayloadClass(List.of(), Set.of());
            }
        }
    };

    /**
     * @param names the field's own name, and those that annotations give it
     * @param isExposed whether the field is public, or has a getter or an annotation that makes a mapper write it
     */
    record Property(Field field, Set<String> names, boolean isExposed) {
        @Nullable
        Object valueIn(Object owner) {
            try {
                return field.get(owner);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    static PayloadClass of(Class<?> type) {
        return CLASSES.get(type);
    }

    private static PayloadClass read(Class<?> type) {
        List<Class<?>> types = withSupertypes(type).distinct().toList();
        List<Method> methods = types.stream()
                .flatMap(each -> Stream.of(each.getDeclaredMethods()))
                .toList();
        List<Annotation> onTypes = annotations(types.stream());
        if (onTypes.stream().anyMatch(each -> decides(each) && !is(each, IGNORED_NAMES))
                || annotations(methods.stream()).stream().anyMatch(each -> is(each, "JsonValue"))) {
            return new PayloadClass(List.of(), Set.of());
        }
        Set<String> ignored = namesIn(onTypes.stream().filter(each -> is(each, IGNORED_NAMES)));
        Set<String> names = namesIn(Stream.concat(onTypes.stream(), annotations(methods.stream()).stream()));
        Set<String> getters = gettersOf(type);
        names.addAll(getters);
        List<Property> properties = new ArrayList<>();
        for (Field field : fieldsOf(type)) {
            String name = plain(field.getName());
            List<Annotation> declared = annotations(Stream.<AnnotatedElement>concat(
                    Stream.of(field),
                    methods.stream().filter(method -> namesOf(method).contains(name))));
            Set<String> own = namesIn(declared.stream());
            own.add(name);
            boolean isExposed = type.isRecord()
                    || Modifier.isPublic(field.getModifiers())
                    || getters.contains(name)
                    || declared.stream().anyMatch(each -> is(each, "JsonProperty") || is(each, "JsonGetter"));
            boolean isDecided = declared.stream().anyMatch(PayloadClass::decides);
            if (isExposed || isDecided) {
                names.addAll(own);
            }
            boolean isData = !Modifier.isTransient(field.getModifiers())
                    && !field.getName().contains("$");
            if (isData && !isDecided && !ignored.contains(name) && field.trySetAccessible()) {
                properties.add(new Property(field, Set.copyOf(own), isExposed));
            }
        }
        return new PayloadClass(List.copyOf(properties), Set.copyOf(names));
    }

    /** Returns the instance fields that no class of the JDK declares, those of superclasses first. */
    static List<Field> fieldsOf(@Nullable Class<?> type) {
        if (type == null || isOfJdk(type)) {
            return List.of();
        }
        return Stream.concat(fieldsOf(type.getSuperclass()).stream(), Stream.of(type.getDeclaredFields()))
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
    }

    private static Stream<Class<?>> withSupertypes(Class<?> type) {
        Stream<Class<?>> parents =
                Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return isOfJdk(type)
                ? Stream.empty()
                : Stream.concat(Stream.of(type), parents.flatMap(PayloadClass::withSupertypes));
    }

    private static Set<String> gettersOf(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method ->
                        method.getParameterCount() == 0 && method.getName().matches("(get|is)[^a-z].*"))
                .flatMap(method -> namesOf(method).stream())
                .collect(Collectors.toSet());
    }

    /** Kotlin and Lombok give the field {@code isPaid} a getter of the same name. */
    private static List<String> namesOf(Method accessor) {
        String name = plain(accessor.getName());
        return List.of(name, name.replaceFirst("^(get|set|is)", ""));
    }

    private static List<Annotation> annotations(Stream<? extends AnnotatedElement> places) {
        return places.flatMap(place -> Stream.of(place.getDeclaredAnnotations()))
                .flatMap(PayloadClass::unbundled)
                .filter(each -> each.annotationType().getSimpleName().matches("Json.*|.*Transient"))
                .toList();
    }

    /** An annotation of the application can stand for several of Jackson's. */
    private static Stream<Annotation> unbundled(Annotation annotation) {
        List<Annotation> inside = List.of(annotation.annotationType().getAnnotations());
        return inside.stream().anyMatch(each -> is(each, "JacksonAnnotationsInside"))
                ? inside.stream()
                : Stream.of(annotation);
    }

    private static boolean decides(Annotation annotation) {
        return DECIDED.matcher(annotation.annotationType().getSimpleName()).matches()
                || annotation.toString().contains("WRITE_ONLY");
    }

    private static boolean is(Annotation annotation, String simpleName) {
        return annotation.annotationType().getSimpleName().equals(simpleName);
    }

    private static Set<String> namesIn(Stream<Annotation> annotations) {
        return annotations
                .flatMap(each -> QUOTED.matcher(each.toString()).results())
                .map(text -> plain(text.group(1)))
                .collect(Collectors.toCollection(HashSet::new));
    }

    static boolean isOfJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }

    /** Removes what naming strategies change. */
    static String plain(String name) {
        return name.replace("-", "").replace("_", "").replace(".", "").toLowerCase(Locale.ROOT);
    }
}
