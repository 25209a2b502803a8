package io.tailrace.spring;

import io.tailrace.client.TailraceClient;
import io.tailrace.contract.StartRefused;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.util.ClassUtils;

/** Refuses the start if the starter cannot choose a data source, because handlers and published events would be ignored. */
@AutoConfiguration(after = TailraceAutoConfiguration.class)
@ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
@ConditionalOnBean(DataSource.class)
@ConditionalOnMissingBean(TailraceTemplate.class)
class TailraceInactiveAutoConfiguration {
    private static final String HANDLERS = "io.tailrace.executor.handler.Handlers";

    /** An application with one of these beans runs its handlers as plain Java does. The classes are optional. */
    private static final Set<String> OWN_EXECUTOR = Set.of(HANDLERS, "io.tailrace.runtime.Tailrace");

    /** The bean that recognizes the classes with a listener of {@code tailraceListeners}. It exists only beside Spring Kafka. */
    private static final String LISTENER_FILTER = "tailraceEagerListeners";

    @Bean
    SmartInitializingSingleton tailraceDataSourceCheck(ConfigurableListableBeanFactory beans) {
        return () -> {
            List<BeanClasses.Entry> all = new BeanClasses(beans).all();
            if (all.stream().anyMatch(bean -> OWN_EXECUTOR.contains(bean.type().getName()))) {
                return;
            }
            boolean needsNoTemplate =
                    all.stream().anyMatch(bean -> bean.type() == TailraceClient.class) || listens(beans, all);
            if (!needsNoTemplate
                    || (ClassUtils.isPresent(HANDLERS, beans.getBeanClassLoader())
                            && HandlerSearch.findsAny(beans, all))) {
                throw new StartRefused(
                        "There are several DataSources and none is primary, so Tailrace would write no rows and run no handlers."
                                + " Mark the one with Tailrace's tables with @TailraceDataSource, or set tailrace.enabled=false");
            }
        };
    }

    /** A listener of {@code tailraceListeners} needs no database. */
    private static boolean listens(ConfigurableListableBeanFactory beans, List<BeanClasses.Entry> all) {
        if (!beans.containsBean(LISTENER_FILTER)) {
            return false;
        }
        var listeners = beans.getBean(LISTENER_FILTER, LazyInitializationExcludeFilter.class);
        return all.stream().anyMatch(bean -> listeners.isExcluded(bean.name(), new RootBeanDefinition(), bean.type()));
    }

    /** A class of its own, which is loaded only if the executor's classes are there. */
    private static final class HandlerSearch {
        static boolean findsAny(ConfigurableListableBeanFactory beans, List<BeanClasses.Entry> all) {
            HandlerBeans methods = new HandlerBeans(beans);
            return all.stream()
                    .map(BeanClasses.Entry::type)
                    .anyMatch(type -> CommandHandler.class.isAssignableFrom(type)
                            || EventHandler.class.isAssignableFrom(type)
                            || !methods.methodsOf(type).isEmpty());
        }
    }
}
