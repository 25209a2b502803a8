package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.transaction.PlatformTransactionManager;

/** Chooses among the application's data sources and transaction managers. Public for the starters only. Stateless. */
public final class DatabaseChoice {
    /** The name of the {@link TailraceDatabase} bean unless the application has its own. */
    static final String DEFAULT_BEAN = "tailraceDefaultDatabase";

    private DatabaseChoice() {}

    /**
     * Returns the data source of {@link TailraceDatabase} without creating the transaction manager. With JPA, the manager
     * depends on the migrations, so whatever those need must use this method.
     */
    public static DataSource dataSource(ListableBeanFactory beans) {
        TailraceDatabase own = beans.containsBean(DEFAULT_BEAN)
                ? null
                : beans.getBeanProvider(TailraceDatabase.class).getIfAvailable();
        return own != null
                ? own.dataSource()
                : marked(beans, DataSource.class).orElseGet(() -> beans.getBean(DataSource.class));
    }

    /** Returns the chosen data source if it is the primary one, which Boot's connection details describe. */
    static Optional<DataSource> ifPrimary(ListableBeanFactory beans) {
        return Optional.ofNullable(beans.getBeanProvider(DataSource.class).getIfUnique())
                .filter(dataSource(beans)::equals);
    }

    static TailraceDatabase choose(ListableBeanFactory beans) {
        DataSource source = dataSource(beans);
        return new TailraceDatabase(
                source, marked(beans, PlatformTransactionManager.class).orElseGet(() -> managerOf(source, beans)));
    }

    private static PlatformTransactionManager managerOf(DataSource source, ListableBeanFactory beans) {
        var primary = beans.getBeanProvider(PlatformTransactionManager.class).getIfUnique();
        if (primary != null && (ifPrimary(beans).isPresent() || manages(primary, source))) {
            return primary;
        }
        List<PlatformTransactionManager> matching =
                BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, PlatformTransactionManager.class)
                        .values()
                        .stream()
                        .filter(manager -> manages(manager, source))
                        .toList();
        if (matching.size() != 1) {
            throw new StartRefused(
                    "%d transaction managers are known to use Tailrace's DataSource: declare one, and mark it with @TailraceDataSource"
                            .formatted(matching.size()));
        }
        return matching.getFirst();
    }

    /** The managers for JDBC, JPA and Hibernate all have this property, but no common type for it. */
    private static boolean manages(PlatformTransactionManager manager, DataSource source) {
        BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(manager);
        return bean.isReadableProperty("dataSource") && source.equals(bean.getPropertyValue("dataSource"));
    }

    private static <T> Optional<T> marked(ListableBeanFactory beans, Class<T> type) {
        List<String> names = markedNames(beans, type);
        if (names.size() > 1) {
            throw new StartRefused("the beans " + names + " all have @TailraceDataSource: keep it on one of them");
        }
        return names.stream().findFirst().map(name -> beans.getBean(name, type));
    }

    private static List<String> markedNames(ListableBeanFactory beans, Class<?> type) {
        return Arrays.stream(beans.getBeanNamesForType(type, true, false))
                .filter(name -> beans.findAnnotationOnBean(name, TailraceDataSource.class, false) != null)
                .toList();
    }

    /** {@code @ConditionalOnBean} would overlook a bean that is no default candidate. */
    static final class HasMarked implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            ListableBeanFactory beans = context.getBeanFactory();
            return beans != null && !markedNames(beans, DataSource.class).isEmpty();
        }
    }

    /** Matches if it is clear which data source to use. */
    static final class IsClear extends AnyNestedCondition {
        IsClear() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnSingleCandidate(DataSource.class)
        static final class Primary {}

        @Conditional(HasMarked.class)
        static final class Marked {}

        @ConditionalOnBean(TailraceDatabase.class)
        static final class Declared {}
    }
}
