package io.tailrace.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.StringUtils;

/** Fits a handler's advice to the transaction that the executor has already begun, and finds the annotations that cannot hold there. */
final class HandlerAdvice {
    private static final System.Logger LOG = System.getLogger(HandlerAdvice.class.getName());

    /** Takes the place of advice that is left out. */
    static final MethodInterceptor NONE = MethodInvocation::proceed;

    /** A harmful annotation would separate the handler's effect from the row's completion, fail each run, or promise an isolation that the run lacks. */
    record Conflict(String problem, boolean harmful) {}

    private final AnnotationTransactionAttributeSource attributes = new AnnotationTransactionAttributeSource(false);
    private final BeanFactory beans;
    private final @Nullable PlatformTransactionManager manager;

    /** The manager is that of the handlers' transactions, or null if the application begins them in its own way. */
    HandlerAdvice(ConfigurableListableBeanFactory beans, @Nullable PlatformTransactionManager manager) {
        attributes.setEmbeddedValueResolver(new EmbeddedValueResolver(beans));
        this.beans = beans;
        this.manager = manager;
    }

    /** Returns the object on which the executor calls the method: the bean, or a copy of its proxy with fitted advice. */
    Object fit(Object bean, AdvisedMethod method, boolean external) {
        Object fitted = bean;
        boolean nested = !external && isNested(method);
        boolean hasSavepoints =
                manager instanceof DataSourceTransactionManager jdbc && jdbc.isNestedTransactionAllowed();
        if (nested && manager != null && !hasSavepoints) {
            // The manager of an ORM cannot nest, and a failure undoes the whole run anyway.
            var joining = new TransactionInterceptor(
                    (TransactionManager) manager, new MatchAlwaysTransactionAttributeSource());
            fitted = method.copy(
                    bean,
                    List.of(),
                    advisor -> advisor.getAdvice() instanceof TransactionInterceptor ? joining : advisor.getAdvice(),
                    List.of());
        }
        if (method.advisors(bean).stream().allMatch(HandlerAdvice::callsOnce)) {
            return fitted;
        }
        if (external) {
            return method.copy(
                    fitted, List.of(), Advisor::getAdvice, List.of(CallGuard.withoutFailedAnswers()), List.of());
        }
        // Looking for writes would release the savepoint of a nested transaction.
        var guard = new CallGuard(method, nested && hasSavepoints ? null : manager);
        return method.copy(
                fitted,
                List.of(guard.outermost()),
                advisor -> advisor.getAdvice() instanceof CacheInterceptor cache
                        ? guard.withoutHits(cache)
                        : advisor.getAdvice(),
                List.of(guard.between()),
                List.of(guard.innermost()));
    }

    /** Whether a proxy acts on {@code @Transactional} or {@code @Async}. The advice of a scoped bean is not known yet. */
    static boolean isTurnedOn(Object bean, AdvisedMethod method) {
        return bean instanceof ScopedObject
                || method.advisors(bean).stream()
                        .map(Advisor::getAdvice)
                        .anyMatch(each ->
                                each instanceof TransactionInterceptor || each instanceof AsyncExecutionInterceptor);
    }

    private static boolean callsOnce(Advisor advisor) {
        return advisor.getAdvice() instanceof TransactionInterceptor || PermissionChecks.isCheck(advisor);
    }

    private boolean isNested(AdvisedMethod method) {
        TransactionAttribute attribute = attributes.getTransactionAttribute(method.method(), method.target());
        return attribute != null
                && attribute.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NESTED
                && Objects.equals(manager, managerOf(attribute, method.target()));
    }

    /** It is no reason to refuse, because requests are not checked either, as in a test without security. */
    static void warnOfIdleCheck(Object bean, AdvisedMethod method) {
        if (!PermissionChecks.isOnProxy(bean, method)) {
            PermissionChecks.annotations(method)
                    .forEach(annotation -> warn(
                            method,
                            "no proxy checks its @%s; turn that annotation on with @EnableMethodSecurity"
                                    .formatted(annotation.annotationType().getSimpleName())));
        }
    }

    Optional<Conflict> find(Method method, Class<?> target, boolean external) {
        if (AnnotatedElementUtils.hasAnnotation(AopUtils.getMostSpecificMethod(method, target), Async.class)
                || AnnotatedElementUtils.hasAnnotation(target, Async.class)) {
            return Optional.of(
                    new Conflict("with @Async the row would be completed before the work is done; remove it", true));
        }
        TransactionAttribute attribute = attributes.getTransactionAttribute(method, target);
        if (attribute == null) {
            return Optional.empty();
        }
        if (external) {
            return attribute.getPropagationBehavior() == TransactionDefinition.PROPAGATION_MANDATORY
                    ? Optional.of(new Conflict(
                            "an external handler is called without a transaction; remove propagation MANDATORY", true))
                    : Optional.empty();
        }
        List<String> settings = harmfulSettings(attribute, target);
        boolean harmful = !settings.isEmpty();
        settings.addAll(ignoredSettings(attribute));
        return settings.isEmpty()
                ? Optional.empty()
                : Optional.of(new Conflict(
                        "it runs in its row's transaction, so @Transactional cannot have "
                                + String.join(" or ", settings)
                                + "; give the method a @Transactional without that, or move the work to an external handler",
                        harmful));
    }

    private List<String> harmfulSettings(TransactionAttribute attribute, Class<?> target) {
        List<String> settings = new ArrayList<>();
        Stream.of(Propagation.REQUIRES_NEW, Propagation.NOT_SUPPORTED, Propagation.NEVER)
                .filter(each -> each.value() == attribute.getPropagationBehavior())
                .forEach(each -> settings.add("propagation " + each));
        if (manager != null && !manager.equals(managerOf(attribute, target))) {
            settings.add("another transaction manager than Tailrace's");
        }
        Stream.of(Isolation.REPEATABLE_READ, Isolation.SERIALIZABLE)
                .filter(each -> each.value() == attribute.getIsolationLevel())
                .forEach(each -> settings.add("isolation " + each));
        return settings;
    }

    private static List<String> ignoredSettings(TransactionAttribute attribute) {
        List<String> settings = new ArrayList<>();
        if (attribute.isReadOnly()) {
            settings.add("readOnly");
        }
        if (attribute.getTimeout() != TransactionDefinition.TIMEOUT_DEFAULT) {
            settings.add("a timeout");
        }
        if (attribute instanceof RuleBasedTransactionAttribute rules
                && rules.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance)) {
            settings.add("noRollbackFor");
        }
        return settings;
    }

    /** Chooses as Spring's {@code TransactionAspectSupport} does, for which a qualifier on the class may name a manager. */
    private @Nullable TransactionManager managerOf(TransactionAttribute attribute, Class<?> target) {
        if (StringUtils.hasText(attribute.getQualifier())) {
            return managerNamed(attribute.getQualifier());
        }
        TransactionManager ofClass = managerNamed(BeanFactoryAnnotationUtils.getQualifierValue(target));
        if (ofClass != null) {
            return ofClass;
        }
        var configurer =
                beans.getBeanProvider(TransactionManagementConfigurer.class).getIfUnique();
        return configurer == null
                ? beans.getBeanProvider(TransactionManager.class).getIfUnique()
                : configurer.annotationDrivenTransactionManager();
    }

    private @Nullable TransactionManager managerNamed(@Nullable String qualifier) {
        if (qualifier == null || qualifier.isBlank()) {
            return null;
        }
        try {
            return BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, qualifier);
        } catch (NoSuchBeanDefinitionException _) {
            return null;
        }
    }

    static void warn(AdvisedMethod method, String problem) {
        LOG.log(System.Logger.Level.WARNING, method + ": " + problem);
    }
}
