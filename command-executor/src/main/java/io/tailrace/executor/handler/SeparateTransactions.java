package io.tailrace.executor.handler;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the handlers around which their framework opens a transaction that Tailrace does not know. Such a transaction
 * commits apart from the row, so its writes can happen twice. For Tailrace's own modules.
 *
 * <p>It goes by the annotation's name, because Jakarta, Spring, Micronaut and Guice each have their own. It looks at all
 * supertypes, because a framework passes a proxy that extends the application's class without its annotations.
 */
public final class SeparateTransactions {

    /** Jakarta calls the propagation {@code value}. */
    private static final Pattern WITHOUT_WRITING_TRANSACTION =
            Pattern.compile("readOnly=true|(value|propagation)=(NEVER|NOT_SUPPORTED|SUPPORTS)");

    private SeparateTransactions() {}

    /** Returns the reason to refuse these handlers, if there are such. */
    public static Optional<String> problem(Handlers handlers) {
        if (handlers.transactions().isPresent()) {
            return Optional.empty();
        }
        List<String> methods = Stream.<Object>concat(
                        handlers.commandHandlers().filter(handler -> !(handler instanceof ExternalHandler)),
                        handlers.events().all())
                .flatMap(handler -> transactionalMethod(handler).stream())
                .distinct()
                .sorted()
                .toList();
        return methods.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "these handlers are @Transactional, so their writes would commit separately from the row, and happen"
                                + " again after a failure or a crash: " + String.join(", ", methods)
                                + ". Pass a JoiningDataSource, or JtaTransactions, to Handlers.builder().transactions(…), as"
                                + " docs/use/java.md explains. A handler that needs a transaction of its own must be external");
    }

    private static Optional<String> transactionalMethod(Object handler) {
        if (handler instanceof MethodAdapter adapter) {
            return transactionalMethod(
                    adapter.target().declared.owner(),
                    adapter.method().getName(),
                    adapter.method().getParameterTypes());
        }
        // Each interface of handlers has its own parameters, so any will do.
        return transactionalMethod(handler.getClass(), "handle", null);
    }

    private static Optional<String> transactionalMethod(Class<?> owner, String name, Class<?> @Nullable [] parameters) {
        List<Class<?>> classes = typesOf(owner).toList();
        List<Method> methods = classes.stream()
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> method.getName().equals(name))
                .filter(method -> parameters == null || Arrays.equals(method.getParameterTypes(), parameters))
                .toList();
        // The application has written the last class's method, and a proxy any before it.
        Class<?> written = methods.stream()
                .<Class<?>>map(Method::getDeclaringClass)
                .filter(type -> !type.isInterface())
                .reduce((_, later) -> later)
                .orElse(owner);
        // The nearest annotation decides.
        return Stream.<AnnotatedElement>concat(methods.stream(), classes.stream())
                .flatMap(SeparateTransactions::transactionalOn)
                .findFirst()
                .filter(SeparateTransactions::beginsWritingTransaction)
                .map(_ -> written.getName() + "." + name);
    }

    private static Stream<Class<?>> typesOf(Class<?> type) {
        Stream<Class<?>> parents =
                Stream.concat(Stream.<Class<?>>ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return Stream.concat(Stream.of(type), parents.flatMap(SeparateTransactions::typesOf));
    }

    /** An annotation of the application, such as a stereotype, may carry it. */
    private static Stream<Annotation> transactionalOn(AnnotatedElement element) {
        Annotation[] direct = element.getDeclaredAnnotations();
        Stream<Annotation> carried = Stream.of(direct)
                .flatMap(each -> Stream.of(each.annotationType().getDeclaredAnnotations()));
        return Stream.concat(Stream.of(direct), carried)
                .filter(each -> each.annotationType().getSimpleName().equals("Transactional"));
    }

    private static boolean beginsWritingTransaction(Annotation transactional) {
        return Stream.of(transactional.annotationType().getDeclaredMethods())
                .noneMatch(attribute -> WITHOUT_WRITING_TRANSACTION
                        .matcher(attribute.getName() + "=" + valueOf(transactional, attribute))
                        .matches());
    }

    private static Object valueOf(Annotation annotation, Method attribute) {
        try {
            return attribute.invoke(annotation);
        } catch (ReflectiveOperationException inaccessible) {
            return "";
        }
    }
}
