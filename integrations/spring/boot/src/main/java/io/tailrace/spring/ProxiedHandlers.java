package io.tailrace.spring;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.PayloadHandler;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.springframework.aop.Advisor;
import org.springframework.aop.MethodMatcher;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Makes a proxy's advice apply to the method that the application wrote. The default {@code handle} of {@code
 * PayloadHandler} and {@code ExternalHandler} would run inside the proxy's target, and call that method past the proxy.
 */
final class ProxiedHandlers {
    static final Method HANDLE = ClassUtils.getMethod(CommandHandler.class, "handle", CommandContext.class);
    static final Method TYPED =
            ClassUtils.getMethod(PayloadHandler.class, "handle", Object.class, CommandContext.class);
    static final Method CALL = ClassUtils.getMethod(ExternalHandler.class, "call", ExternalContext.class);

    private ProxiedHandlers() {}

    /** Returns a handler that runs the default method outside the bean, or the bean if that would gain nothing or lose advice. */
    static CommandHandler adapt(CommandHandler bean) {
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        Method handle = ClassUtils.getMostSpecificMethod(HANDLE, target);
        Class<?> owner = handle.getDeclaringClass();
        if (!AopUtils.isAopProxy(bean) || (owner != PayloadHandler.class && owner != ExternalHandler.class)) {
            return bean;
        }
        if (hasAdviceBeyond(bean, HANDLE, owner == PayloadHandler.class ? TYPED : CALL)) {
            return bean;
        }
        var wrapper = new Wrapper(bean, target);
        return (CommandHandler) Proxy.newProxyInstance(
                owner.getClassLoader(), new Class<?>[] {owner, HandlerWrapper.class}, (self, method, arguments) -> {
                    if (method.getName().equals("equals")) {
                        return self == arguments[0];
                    }
                    Object receiver = method.getDeclaringClass() == HandlerWrapper.class ? wrapper : bean;
                    return method.equals(handle)
                            ? InvocationHandler.invokeDefault(self, method, arguments)
                            : AopUtils.invokeJoinpointUsingReflection(receiver, method, arguments);
                });
    }

    /** Whether some advice of the bean applies to a method, but not to the other. */
    static boolean hasAdviceBeyond(CommandHandler bean, Method method, Method other) {
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(proxy)) {
            for (Advisor advisor : proxy.getAdvisors()) {
                if (advisor instanceof PointcutAdvisor selective) {
                    MethodMatcher matcher = selective.getPointcut().getMethodMatcher();
                    if (matcher.matches(method, target) && !matcher.matches(other, target)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private record Wrapper(CommandHandler wrapped, Class<?> applicationClass) implements HandlerWrapper {}
}
