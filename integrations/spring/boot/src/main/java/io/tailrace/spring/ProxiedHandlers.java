package io.tailrace.spring;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadHandler;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Makes a proxy's advice apply to the beans with a handler interface. The default {@code handle} of {@code
 * PayloadHandler} and {@code ExternalHandler} would run inside the proxy's target, and call the application's method past the proxy.
 * Not thread-safe.
 */
final class ProxiedHandlers {
    private static final Method HANDLE = ClassUtils.getMethod(CommandHandler.class, "handle", CommandContext.class);
    private static final Method TYPED =
            ClassUtils.getMethod(PayloadHandler.class, "handle", Object.class, CommandContext.class);
    private static final Method CALL = ClassUtils.getMethod(ExternalHandler.class, "call", ExternalContext.class);
    private static final Method EVENT = ClassUtils.getMethod(EventHandler.class, "handle", EventContext.class);
    private static final Method TYPED_EVENT =
            ClassUtils.getMethod(EventPayloadHandler.class, "handle", Object.class, EventContext.class);

    private static final String SKIPPED = ": its permission check would be skipped, because ";

    private final HandlerAdvice advice;
    private final List<String> problems = new ArrayList<>();

    ProxiedHandlers(HandlerAdvice advice) {
        this.advice = advice;
    }

    /** Returns a line for each harmful advice of the adapted beans, and for each permission check that cannot be made. */
    List<String> problems() {
        return problems;
    }

    @SuppressWarnings("ReferenceEquality") // The wrapping may return the very same bean.
    CommandHandler adapt(CommandHandler bean) {
        var handle = new AdvisedMethod(HANDLE, AopProxyUtils.ultimateTargetClass(bean));
        boolean external = bean instanceof ExternalHandler;
        AdvisedMethod written = among(bean, TYPED, CALL)
                .filter(inner ->
                        inner.method().getDeclaringClass() == handle.written().getDeclaringClass())
                .findFirst()
                .orElse(handle);
        check(bean, written, external);
        among(bean, TYPED, CALL)
                .filter(inner -> !inner.equals(written))
                .forEach(inner -> checkInnerCall(bean, handle, inner));
        if (!AopUtils.isAopProxy(bean) || written.isFinalIn(bean)) {
            return bean;
        }
        var wrapper = new CommandWrapper(bean, handle.target());
        if (written.equals(handle)) {
            Object receiver = advice.fit(bean, handle, external);
            return receiver == bean ? bean : (CommandHandler) wrap(receiver, wrapper, null);
        }
        var inner = (CommandHandler) wrap(advice.fit(bean, written, external), wrapper, handle.written());
        if (handle.advisors(bean).stream().allMatch(written::has)) {
            return inner;
        }
        MethodInterceptor callInner =
                call -> inner.handle((CommandContext) Objects.requireNonNull(call.getArguments()[0]));
        Object outer = handle.copy(
                advice.fit(bean, handle, external),
                List.of(),
                advisor -> written.has(advisor) ? HandlerAdvice.NONE : advisor.getAdvice(),
                List.of(callInner));
        return (CommandHandler) wrap(outer, wrapper, null);
    }

    @SuppressWarnings("ReferenceEquality") // The wrapping may return the very same bean.
    EventHandler adapt(EventHandler bean) {
        var written = new AdvisedMethod(
                bean instanceof EventPayloadHandler ? TYPED_EVENT : EVENT, AopProxyUtils.ultimateTargetClass(bean));
        check(bean, written, false);
        var untyped = new AdvisedMethod(EVENT, written.target());
        if (untyped.written().getDeclaringClass() != EventPayloadHandler.class
                && PermissionChecks.isLost(bean, written, untyped)) {
            problems.add(untyped + SKIPPED
                    + "the executor calls only the handle that takes the payload; move the check there");
        }
        Object receiver = advice.fit(bean, written, false);
        return receiver == bean ? bean : (EventHandler) wrap(receiver, new EventWrapper(bean, written.target()), null);
    }

    /** Returns the permission checks that are lost if the application's own registry has the bean as it is. */
    static Stream<String> problemsIn(Handlers own, CommandHandler bean) {
        var handle = new AdvisedMethod(HANDLE, AopProxyUtils.ultimateTargetClass(bean));
        return among(bean, TYPED, CALL)
                .filter(inner ->
                        !handle.isFinalIn(bean) && PermissionChecks.isLost(bean, handle, inner) && contains(own, bean))
                .map(inner -> inner + SKIPPED
                        + "the application's Handlers bean calls it past its proxy; remove that bean, or"
                        + " override handle(CommandContext) and move the check there");
    }

    private static boolean contains(Handlers handlers, CommandHandler bean) {
        String suffix = bean.versions().map(versions -> ".v" + versions.from()).orElse("");
        return bean.names().stream()
                .anyMatch(name -> handlers.find(name + suffix).equals(Optional.of(bean)));
    }

    /** Returns the methods with which a bean handles a row. */
    static Stream<AdvisedMethod> methodsOf(Object bean) {
        return among(bean, HANDLE, TYPED, CALL, EVENT, TYPED_EVENT);
    }

    private static Stream<AdvisedMethod> among(Object bean, Method... methods) {
        return Stream.of(methods)
                .filter(method -> method.getDeclaringClass().isInstance(bean))
                .map(method -> new AdvisedMethod(method, AopProxyUtils.ultimateTargetClass(bean)));
    }

    private void check(Object bean, AdvisedMethod written, boolean external) {
        checkFinal(bean, written);
        advice.find(written.method(), written.target(), external).ifPresent(conflict -> {
            if (conflict.harmful() && HandlerAdvice.isTurnedOn(bean, written)) {
                problems.add(written + ": " + conflict.problem());
            } else {
                HandlerAdvice.warn(written, conflict.problem());
            }
        });
        HandlerAdvice.warnOfIdleCheck(bean, written);
    }

    private void checkFinal(Object bean, AdvisedMethod method) {
        if (method.isFinalIn(bean) && PermissionChecks.isOnProxy(bean, method)) {
            problems.add(
                    method + SKIPPED + "a proxy cannot intercept a final method; remove final, or in Kotlin add open");
        }
    }

    private void checkInnerCall(Object bean, AdvisedMethod handle, AdvisedMethod inner) {
        String cause = "handle(CommandContext) calls it inside the bean; move the advice to that method";
        if (handle.isFinalIn(bean)) {
            // A final method runs on the proxy itself, so its calls are intercepted.
            checkFinal(bean, inner);
        } else if (PermissionChecks.isLost(bean, handle, inner)) {
            problems.add(inner + SKIPPED + cause);
        } else if (!inner.advisors(bean).stream().allMatch(handle::has)) {
            HandlerAdvice.warn(inner, "its advice does not apply, because " + cause);
        }
    }

    /**
     * Returns a handler that passes its calls to the receiver, and also has the wrapper's interface.
     *
     * @param outside a default method that is not passed on, so that its own call goes through the receiver's advice
     */
    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    private static Object wrap(Object receiver, Object wrapper, @Nullable Method outside) {
        Class<?> marker = wrapper instanceof HandlerWrapper ? HandlerWrapper.class : HandlerWrapper.OfEvents.class;
        // Of the interfaces that have a method, the first decides which one the proxy reports.
        Class<?>[] types = Stream.<Class<?>>concat(
                        among(receiver, TYPED, CALL, HANDLE, TYPED_EVENT, EVENT)
                                .map(each -> each.method().getDeclaringClass()),
                        Stream.of(marker))
                .toArray(Class<?>[]::new);
        return Proxy.newProxyInstance(marker.getClassLoader(), types, (self, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return self == arguments[0];
            }
            return method.equals(outside)
                    ? InvocationHandler.invokeDefault(self, method, arguments)
                    : AopUtils.invokeJoinpointUsingReflection(
                            method.getDeclaringClass() == marker ? wrapper : receiver, method, arguments);
        });
    }

    private record CommandWrapper(CommandHandler wrapped, Class<?> applicationClass) implements HandlerWrapper {}

    private record EventWrapper(EventHandler wrapped, Class<?> applicationClass) implements HandlerWrapper.OfEvents {}
}
