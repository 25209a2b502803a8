package io.tailrace.spring;

import io.tailrace.spring.events.SpringClasses;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.CannotLoadBeanClassException;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.core.type.MethodMetadata;

/** Tells the classes of beans without creating any, not even a {@code FactoryBean}. */
record BeanClasses(ConfigurableListableBeanFactory beans) {
    /** A type is not certain if the application's code creates the object, which may be of a subclass with other methods. */
    record Entry(String name, Class<?> type, boolean isCertain, boolean isSingleton) {}

    List<Entry> all() {
        List<Entry> all = new ArrayList<>();
        List<String> names = new ArrayList<>();
        beans.getBeanNamesIterator().forEachRemaining(names::add);
        for (String name : names) {
            boolean isAbstract = beans.containsBeanDefinition(name)
                    && beans.getBeanDefinition(name).isAbstract();
            if (!isAbstract && !ScopedProxyUtils.isScopedTarget(name)) {
                try {
                    all.add(entry(name));
                } catch (CannotLoadBeanClassException ofALazyBean) {
                    all.add(new Entry(name, Object.class, false, true));
                }
            }
        }
        return all;
    }

    /** Whether this configuration will create the bean. A test's mock keeps the definition, but exists already. */
    boolean willComeFrom(Class<?> configuration, String name) {
        return beans.containsBeanDefinition(name)
                && !beans.containsSingleton(name)
                && creatorOf(name).equals(configuration.getName());
    }

    private Entry entry(String name) {
        Object bean = beans.containsSingleton(name) && !beans.isFactoryBean(name) ? beans.getSingleton(name) : null;
        if (bean != null) {
            Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
            return new Entry(name, type, true, true);
        }
        if (!beans.containsBeanDefinition(name)) {
            return new Entry(name, Object.class, false, true);
        }
        String scoped = ScopedProxyUtils.getTargetBeanName(name);
        String target = beans.containsBeanDefinition(scoped) ? scoped : name;
        return new Entry(
                name,
                typeOf(target),
                isCertain(target),
                beans.getMergedBeanDefinition(name).isSingleton());
    }

    private boolean isCertain(String name) {
        BeanDefinition definition = beans.getMergedBeanDefinition(name);
        boolean isConstructed = definition.getFactoryMethodName() == null
                && !(definition instanceof AbstractBeanDefinition full && full.getInstanceSupplier() != null)
                && !beans.isFactoryBean(name);
        String creator = creatorOf(name);
        // The factories in aop and beans return objects of the application.
        return isConstructed
                || Modifier.isFinal(typeOf(name).getModifiers())
                || (creator.matches("org\\.springframework\\.(?!aop\\.|beans\\.).*")
                        && SpringClasses.contain(creator, beans))
                || (creator.startsWith("io.tailrace.") && name.startsWith("tailrace"));
    }

    /** Returns the name of the class that has the bean's {@code @Bean} method, or else of its factory or its own. */
    private String creatorOf(String name) {
        MethodMetadata method = beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition annotated
                ? annotated.getFactoryMethodMetadata()
                : null;
        if (method != null) {
            return method.getDeclaringClassName();
        }
        Class<?> type = typeOf(beans.isFactoryBean(name) ? BeanFactory.FACTORY_BEAN_PREFIX + name : name);
        return type.isInterface() ? "" : type.getName();
    }

    private Class<?> typeOf(String name) {
        Class<?> type = beans.getType(name, false);
        return type == null ? Object.class : type;
    }
}
