package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.MethodRegistrar;
import io.tailrace.executor.method.AnnotatedMethod;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Registers the handler beans, and the annotated methods of all beans. As a post-processor, it reports the beans that this search could not find. */
final class HandlerBeans implements BeanPostProcessor, SmartInitializingSingleton {
    private static final System.Logger LOG = System.getLogger(HandlerBeans.class.getName());

    private final ConfigurableListableBeanFactory beans;
    private final Map<Class<?>, List<AnnotatedMethod>> methodsByClass = new ConcurrentHashMap<>();

    /** The names of the beans whose methods are registered; null before the search. */
    private volatile @Nullable Set<String> registered;

    HandlerBeans(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Creates the beans that handle rows, even lazy ones, and throws {@link StartRefused} with all their problems. */
    void addTo(Handlers.Builder handlers, Environment environment, HandlerAdvice advice) {
        var proxies = new ProxiedHandlers(advice);
        beans.getBeanProvider(CommandHandler.class)
                .orderedStream()
                .map(proxies::adapt)
                .forEach(handlers::add);
        beans.getBeanProvider(EventHandler.class)
                .orderedStream()
                .map(proxies::adapt)
                .forEach(handlers::add);
        // Creating the candidates also reveals the classes of the beans that they depend on.
        candidates().stream().filter(beans::isSingleton).forEach(beans::getBean);
        List<String> names = candidates();
        MethodRegistrar registrar = new MethodRegistrar(handlers, environment::resolveRequiredPlaceholders);
        List<String> problems = new ArrayList<>(proxies.problems());
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        for (String name : names) {
            if (!beans.isSingleton(name)) {
                problems.add(notSingleton(methodsOfBean(name).getFirst(), name));
                continue;
            }
            Object bean = beans.getBean(name);
            if (seen.add(bean)) {
                for (AnnotatedMethod method : methodsOfBean(name)) {
                    var advised = new AdvisedMethod(method.method(), method.owner());
                    HandlerAdvice.warnOfIdleCheck(bean, advised);
                    Object receiver = advice.fit(bean, advised, method.isExternal());
                    registrar.add(method, receiver, () -> invocable(method, receiver));
                    conflict(method, advice).ifPresent(problems::add);
                }
            }
        }
        problems.addAll(registrar.problems());
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        registered = Set.copyOf(names);
    }

    /** Returns the problems of {@link #addTo} that the classes alone show. The added handlers cannot be called. */
    List<String> preview(List<BeanClasses.Entry> classes, Handlers.Builder handlers, Environment environment) {
        MethodRegistrar registrar = new MethodRegistrar(handlers, environment::resolveRequiredPlaceholders);
        HandlerAdvice advice = new HandlerAdvice(beans, null);
        List<String> problems = new ArrayList<>();
        // Two beans with the same method may be one object.
        Set<List<Object>> seen = new HashSet<>();
        for (BeanClasses.Entry bean : classes) {
            for (AnnotatedMethod method : methodsOf(bean.type())) {
                if (!bean.isSingleton()) {
                    problems.add(notSingleton(method, bean.name()));
                    break;
                }
                if (seen.add(List.of(method.method(), method.annotation(), method.parameters()))) {
                    registrar.add(method, bean, method::method);
                    conflict(method, advice).ifPresent(problems::add);
                }
            }
        }
        problems.addAll(registrar.problems());
        return problems;
    }

    private static String notSingleton(AnnotatedMethod method, String bean) {
        return "%s: one object handles all rows; make the bean '%s' a singleton".formatted(method, bean);
    }

    private static Optional<String> conflict(AnnotatedMethod method, HandlerAdvice advice) {
        return advice.find(method.method(), method.owner(), method.isExternal())
                .map(conflict -> method + ": " + conflict.problem());
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        Set<String> known = registered;
        if (known != null
                && !known.contains(name)
                && beans.containsBeanDefinition(name)
                && !ScopedProxyUtils.isScopedTarget(name)
                && !methodsOf(bean.getClass()).isEmpty()) {
            throw new StartRefused(
                    "%s would never run, because the bean '%s' is declared with another type; let its @Bean method return that class"
                            .formatted(methodsOf(bean.getClass()).getFirst(), name));
        }
        return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {
        beans.getBeanProvider(Handlers.class).ifUnique(handlers -> {
            if (registered == null) {
                checkOwn(handlers);
            }
        });
    }

    private void checkOwn(Handlers own) {
        List<String> problems = beans.getBeanProvider(CommandHandler.class).stream()
                .flatMap(bean -> ProxiedHandlers.problemsIn(own, bean))
                .toList();
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        List<String> missed = candidates();
        if (!missed.isEmpty()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The application has its own Handlers bean, so the annotated methods of " + missed
                            + " run only if it adds them with addMethods");
        }
    }

    private List<String> candidates() {
        return Stream.of(beans.getBeanNamesForType(Object.class))
                .filter(name -> !ScopedProxyUtils.isScopedTarget(name)
                        && !methodsOfBean(name).isEmpty())
                .toList();
    }

    private List<AnnotatedMethod> methodsOfBean(String name) {
        // Asking for a bean that is still being created would make Spring expose it early.
        Object bean = beans.containsSingleton(name) && !beans.isFactoryBean(name) ? beans.getSingleton(name) : null;
        List<AnnotatedMethod> methods = bean == null ? List.of() : methodsOf(AopProxyUtils.ultimateTargetClass(bean));
        if (!methods.isEmpty()) {
            return methods;
        }
        String scoped = ScopedProxyUtils.getTargetBeanName(name);
        Class<?> declared =
                AutoProxyUtils.determineTargetClass(beans, beans.containsBeanDefinition(scoped) ? scoped : name);
        return declared == null ? List.of() : methodsOf(declared);
    }

    List<AnnotatedMethod> methodsOf(Class<?> beanClass) {
        return methodsByClass.computeIfAbsent(ClassUtils.getUserClass(beanClass), type -> {
            try {
                return AnnotatedMethod.of(type);
            } catch (NoClassDefFoundError e) {
                LOG.log(
                        System.Logger.Level.DEBUG,
                        "The methods of " + type + " need an absent library, and are not searched",
                        e);
                return List.of();
            }
        });
    }

    /** A method that a proxy class cannot override would run on the proxy itself, without advice and with null fields. */
    private static Method invocable(AnnotatedMethod annotated, Object bean) {
        Method method = annotated.method();
        if (!method.getDeclaringClass().isInstance(bean)) {
            return Stream.of(bean.getClass().getInterfaces())
                    .flatMap(type -> Stream.of(type.getMethods()))
                    .filter(each -> AopUtils.getMostSpecificMethod(each, annotated.owner())
                            .equals(method))
                    .findFirst()
                    .orElseThrow(
                            () -> new IllegalArgumentException(
                                    "the bean's proxy lacks the method; add it to an interface, or set spring.aop.proxy-target-class=true"));
        }
        if (AopUtils.isCglibProxy(bean)) {
            if (Modifier.isFinal(method.getModifiers())) {
                throw new IllegalArgumentException(
                        "the bean's proxy cannot pass on a final method; remove final, or in Kotlin add open");
            }
            if ((method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0
                    && !method.getDeclaringClass()
                            .getPackage()
                            .equals(bean.getClass().getPackage())) {
                throw new IllegalArgumentException(
                        "the bean's proxy is in another package or class loader; make the method public");
            }
        }
        return method;
    }
}
