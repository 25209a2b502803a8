package io.tailrace.spring.test;

import io.tailrace.client.OriginProvider;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.spring.TailraceDatabase;
import io.tailrace.spring.TenantHolder;
import io.tailrace.spring.settings.SpringSettings;
import io.tailrace.testing.TailraceTesting;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Provides the beans with which Spring tests under {@link AutoConfigureTailrace} inspect events and run handlers
 * without Kafka.
 */
@AutoConfiguration
@Import(OfflineConfiguration.class)
class TailraceTestAutoConfiguration {
    private static final String CLOCK_BEAN = "tailraceTestClock";

    @Bean(TestBoundaries.SESSION_BEAN)
    TestSession tailraceTestSession(
            TailraceDatabase database, ObjectProvider<TenantHolder> tenants, ObjectProvider<TailraceTesting> testing) {
        return new TestSession(
                database, tenants.getIfAvailable(), () -> testing.getObject().reset());
    }

    @Bean
    TailraceTesting tailraceTesting(
            TestSession session,
            Handlers handlers,
            OriginProvider origin,
            ObjectProvider<TailraceConfig> config,
            ConfigurableEnvironment environment) {
        return TailraceTesting.builder(session.connection())
                .session(session)
                .transactions(session)
                .handlers(handlers)
                .origin(origin)
                .config(config.getIfAvailable(() -> new SpringSettings(environment).forTest()))
                .build();
    }

    /** Looks the test clock up on use, because handlers may depend on the clock. */
    @Bean(CLOCK_BEAN)
    @Primary
    Clock tailraceTestClock(
            ObjectProvider<TailraceTesting> testing, ContextState context, ConfigurableListableBeanFactory beans) {
        InstantSource source = () -> (context.ready ? testing.getObject().clock() : Clock.systemUTC()).instant();
        return new Clock() {
            @Override
            public Instant instant() {
                return source.instant();
            }

            @Override
            public ZoneId getZone() {
                return otherClocks(beans)
                        // A clock that is derived from this one has no zone of its own.
                        .filter(name ->
                                !List.of(beans.getDependenciesForBean(name)).contains(CLOCK_BEAN))
                        .findFirst()
                        .map(name -> beans.getBean(name, Clock.class).getZone())
                        .orElse(ZoneOffset.UTC);
            }

            @Override
            public Clock withZone(ZoneId zone) {
                return source.withZone(zone);
            }
        };
    }

    @Bean
    static BeanFactoryPostProcessor tailraceTestClockGivesWay() {
        return beans -> {
            if (otherClocks(beans)
                    .filter(beans::containsBeanDefinition)
                    .anyMatch(name -> beans.getBeanDefinition(name).isPrimary())) {
                beans.getBeanDefinition(CLOCK_BEAN).setPrimary(false);
            }
        };
    }

    /** The bean {@code clock} comes first, because Spring chooses among several by the parameter's name. */
    private static Stream<String> otherClocks(ListableBeanFactory beans) {
        return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, Clock.class, true, false))
                .filter(name -> !name.equals(CLOCK_BEAN))
                .sorted(Comparator.comparing(name -> !name.equals("clock")));
    }

    @Bean
    ContextState tailraceTestContextState() {
        return new ContextState();
    }

    /** Lets beans read the clock while they are created. */
    static final class ContextState implements SmartInitializingSingleton {
        volatile boolean ready;

        @Override
        public void afterSingletonsInstantiated() {
            ready = true;
        }
    }
}
