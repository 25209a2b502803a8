package io.tailrace.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.aopalliance.aop.Advice;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.MethodMatcher;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.target.SimpleBeanTargetSource;

/**
 * A handler's method, which selects its advice on a bean's proxies. To change that advice for the executor, it copies the
 * proxies, so that the application's own calls keep theirs.
 *
 * @param target the class that the application wrote
 */
record AdvisedMethod(Method method, Class<?> target) {
    /** Returns the method that the target runs. */
    Method written() {
        return AopUtils.getMostSpecificMethod(method, target);
    }

    /** Returns the method's advisors, outermost first. Those behind a scoped proxy are not known yet. */
    List<Advisor> advisors(Object bean) {
        List<Advisor> advisors = new ArrayList<>();
        for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(proxy)) {
            Stream.of(proxy.getAdvisors()).filter(this::has).forEach(advisors::add);
        }
        return advisors;
    }

    /** Whether the advisor applies. Spring's own bookkeeping for aspects does not count. */
    boolean has(Advisor advisor) {
        Pointcut pointcut = pointcutOf(advisor);
        MethodMatcher matcher = pointcut.getMethodMatcher();
        return !advisor.equals(ExposeInvocationInterceptor.ADVISOR)
                && pointcut.getClassFilter().matches(target)
                && (matcher.matches(method, target) || matcher.matches(written(), target));
    }

    /** Whether the bean's proxy cannot intercept the method. */
    boolean isFinalIn(Object bean) {
        return AopUtils.isCglibProxy(bean) && Modifier.isFinal(written().getModifiers());
    }

    /**
     * Returns a proxy of the same target, with other advice on this method.
     *
     * @param change returns an advisor's advice, or what takes its place
     */
    Object copy(Object bean, List<Advice> outermost, Function<Advisor, Advice> change, List<Advice> innermost) {
        return copy(bean, outermost, change, List.of(), innermost);
    }

    /** @param between follows each advice of the method */
    Object copy(
            Object bean,
            List<Advice> outermost,
            Function<Advisor, Advice> change,
            List<Advice> between,
            List<Advice> innermost) {
        if (!(bean instanceof Advised proxy)) {
            return bean;
        }
        var factory = new ProxyFactory(proxy.getProxiedInterfaces());
        factory.setProxyTargetClass(AopUtils.isCglibProxy(bean));
        factory.setExposeProxy(proxy.isExposeProxy());
        factory.setPreFiltered(proxy.isPreFiltered());
        if (proxy.getTargetSource() instanceof SimpleBeanTargetSource scope) {
            factory.addAdvisors(proxy.getAdvisors());
            factory.setTargetSource(new ScopedTarget(scope, each -> copy(each, outermost, change, between, innermost)));
            return factory.getProxy(bean.getClass().getClassLoader());
        }
        outermost.forEach(advice -> factory.addAdvisor(advisor(Pointcut.TRUE, true, advice)));
        for (Advisor advisor : proxy.getAdvisors()) {
            Advice changed = has(advisor) ? change.apply(advisor) : advisor.getAdvice();
            if (changed.equals(advisor.getAdvice())) {
                factory.addAdvisor(advisor);
            } else {
                factory.addAdvisor(advisor(pointcutOf(advisor), true, changed));
                factory.addAdvisor(advisor(pointcutOf(advisor), false, advisor.getAdvice()));
            }
            between.forEach(advice -> factory.addAdvisor(advisor(Pointcut.TRUE, true, advice)));
        }
        if (AopProxyUtils.getSingletonTarget(proxy) instanceof Advised inner) {
            factory.setTarget(copy(inner, List.of(), change, between, innermost));
        } else {
            factory.setTargetSource(proxy.getTargetSource());
            innermost.forEach(advice -> factory.addAdvisor(advisor(Pointcut.TRUE, true, advice)));
        }
        return factory.getProxy(bean.getClass().getClassLoader());
    }

    private Advisor advisor(Pointcut within, boolean onThisMethod, Advice advice) {
        return new DefaultPointcutAdvisor(
                new ComposablePointcut(within).intersection(new Selector(this, onThisMethod)), advice);
    }

    private static Pointcut pointcutOf(Advisor advisor) {
        return advisor instanceof PointcutAdvisor selective ? selective.getPointcut() : Pointcut.TRUE;
    }

    @Override
    public String toString() {
        return target.getName() + "." + method.getName();
    }

    /** Matches one method, or all others. It is a record because Spring reuses a proxy class only for equal matchers. */
    private record Selector(AdvisedMethod one, boolean isIncluded) implements MethodMatcher {
        @Override
        public boolean matches(Method method, Class<?> type) {
            return AopUtils.getMostSpecificMethod(method, one.target()).equals(one.written()) == isIncluded;
        }

        @Override
        public boolean matches(Method method, Class<?> type, @Nullable Object... arguments) {
            return matches(method, type);
        }

        @Override
        public boolean isRuntime() {
            return false;
        }
    }

    /** A scoped bean has its advice on each instance, which its scope may replace at any time. */
    private record ScopedTarget(SimpleBeanTargetSource scope, UnaryOperator<Object> copier) implements TargetSource {
        @Override
        public @Nullable Class<?> getTargetClass() {
            return scope.getTargetClass();
        }

        @Override
        public Object getTarget() throws Exception {
            return copier.apply(scope.getTarget());
        }
    }
}
