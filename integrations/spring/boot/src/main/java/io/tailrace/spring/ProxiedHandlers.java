package io.tailrace.spring;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.PayloadHandler;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Makes a proxy's advice apply to the method that the application wrote. The default {@code handle} of {@code
 * PayloadHandler} and {@code ExternalHandler} would run inside the proxy's target, and call that method past the proxy.
 */
final class ProxiedHandlers {
    private static final Method HANDLE = ClassUtils.getMethod(CommandHandler.class, "handle", CommandContext.class);

    private ProxiedHandlers() {}

    /** Returns a handler that runs the default method outside the bean, or the bean if that makes no difference. */
    static CommandHandler adapt(CommandHandler bean) {
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        Method handle = ClassUtils.getMostSpecificMethod(HANDLE, target);
        Class<?> owner = handle.getDeclaringClass();
        if (!AopUtils.isAopProxy(bean) || (owner != PayloadHandler.class && owner != ExternalHandler.class)) {
            return bean;
        }
        return (CommandHandler) Proxy.newProxyInstance(
                owner.getClassLoader(), new Class<?>[] {owner}, (self, method, arguments) -> {
                    if (method.getName().equals("equals")) {
                        return self == arguments[0];
                    }
                    return method.equals(handle)
                            ? InvocationHandler.invokeDefault(self, method, arguments)
                            : AopUtils.invokeJoinpointUsingReflection(bean, method, arguments);
                });
    }
}
