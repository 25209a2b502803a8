package io.tailrace.spring;

import static io.tailrace.spring.ProxiedHandlers.CALL;
import static io.tailrace.spring.ProxiedHandlers.HANDLE;
import static io.tailrace.spring.ProxiedHandlers.TYPED;

import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.spring.RunContextConfigurations.RestoreUser;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Finds the Spring annotations on a handler that cannot hold, because the executor has already begun its transaction. */
final class HandlerAdvice {
    private static final System.Logger LOG = System.getLogger(HandlerAdvice.class.getName());

    /** By name, because their libraries are optional. */
    private static final List<String> NEED_A_USER = List.of(
            "org.springframework.security.access.prepost.PreAuthorize",
            "org.springframework.security.access.prepost.PostAuthorize",
            "org.springframework.security.access.prepost.PreFilter",
            "org.springframework.security.access.annotation.Secured",
            "jakarta.annotation.security.RolesAllowed");

    /** A harmful annotation would separate the handler's effect from the row's completion, or fail each run. Spring ignores the others. */
    record Conflict(String problem, boolean harmful) {}

    private final AnnotationTransactionAttributeSource attributes = new AnnotationTransactionAttributeSource(false);
    private final BeanFactory beans;
    private final @Nullable TransactionManager manager;

    /** The manager is that of the handlers' transactions, or null if the application begins them in its own way. */
    HandlerAdvice(ConfigurableListableBeanFactory beans, @Nullable TransactionManager manager) {
        attributes.setEmbeddedValueResolver(new EmbeddedValueResolver(beans));
        this.beans = beans;
        this.manager = manager;
    }

    /** Warns of a bean's conflicts. Harmful advice that the default {@code handle} bypasses stays bypassed, as applications rely on. */
    CommandHandler checkCommandHandler(CommandHandler bean) {
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        Class<?> owner = ClassUtils.getMostSpecificMethod(HANDLE, target).getDeclaringClass();
        Method written = HANDLE;
        if (owner == PayloadHandler.class) {
            written = TYPED;
        } else if (owner == ExternalHandler.class) {
            written = CALL;
        }
        Optional<Conflict> conflict = find(written, target, bean instanceof ExternalHandler);
        if (!written.equals(HANDLE)
                && AopUtils.isAopProxy(bean)
                && conflict.filter(Conflict::harmful).isEmpty()) {
            Optional<Conflict> missingUser = findMissingUser(written, target);
            conflict = missingUser.isPresent() ? missingUser : conflict;
        }
        boolean bypassed =
                !written.equals(HANDLE) && conflict.filter(Conflict::harmful).isPresent();
        if (conflict.isPresent()) {
            warn(
                    target,
                    written,
                    conflict.get().problem() + (bypassed ? ". Until then, none of the method's advice applies" : ""));
        }
        if (bypassed) {
            return bean;
        }
        CommandHandler adapted = ProxiedHandlers.adapt(bean);
        for (Method inner : List.of(TYPED, CALL)) {
            if (!(adapted instanceof HandlerWrapper)
                    && inner.getDeclaringClass().isInstance(bean)
                    && ProxiedHandlers.hasAdviceBeyond(bean, inner, HANDLE)) {
                warn(
                        target,
                        inner,
                        "its advice does not apply, because handle(CommandContext) calls it inside the bean; move the advice to that method");
            }
        }
        return adapted;
    }

    /** With {@code none}, the application may set the user itself. */
    private Optional<Conflict> findMissingUser(Method method, Class<?> target) {
        var annotations = MergedAnnotations.from(
                AopUtils.getMostSpecificMethod(method, target), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        return NEED_A_USER.stream()
                .filter(annotations::isPresent)
                .findFirst()
                .filter(name -> RestoreUser.of(beans.getBean(Environment.class)) == RestoreUser.METHODS)
                .map(name -> new Conflict(
                        "@%s is not checked, because the handler runs without its row's user; set tailrace.restore-user=all"
                                .formatted(ClassUtils.getShortName(name)),
                        true));
    }

    /** Warns of a bean's conflicts, and returns it. */
    EventHandler checkEventHandler(EventHandler bean) {
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        Method written = bean instanceof EventPayloadHandler
                ? ClassUtils.getMethod(EventPayloadHandler.class, "handle", Object.class, EventContext.class)
                : ClassUtils.getMethod(EventHandler.class, "handle", EventContext.class);
        find(written, target, false).ifPresent(conflict -> warn(target, written, conflict.problem()));
        return bean;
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
        return settings;
    }

    private static List<String> ignoredSettings(TransactionAttribute attribute) {
        List<String> settings = new ArrayList<>();
        Stream.of(Isolation.REPEATABLE_READ, Isolation.SERIALIZABLE)
                .filter(each -> each.value() == attribute.getIsolationLevel())
                .forEach(each -> settings.add("isolation " + each));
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
        } catch (NoSuchBeanDefinitionException e) {
            return null;
        }
    }

    private static void warn(Class<?> target, Method method, String problem) {
        LOG.log(System.Logger.Level.WARNING, target.getName() + "." + method.getName() + ": " + problem);
    }
}
