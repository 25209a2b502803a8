package io.tailrace.spring.test;

import io.tailrace.client.OriginProvider;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.spring.TailraceDatabase;
import io.tailrace.spring.TenantHolder;
import io.tailrace.spring.settings.SpringSettings;
import io.tailrace.testing.TailraceTesting;
import java.time.Clock;
import java.time.InstantSource;
import java.time.ZoneOffset;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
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
                .config(config.getIfAvailable(() -> new SpringSettings(environment).forClient()))
                .build();
    }

    /** Looks the test clock up on use, because handlers may depend on the clock. */
    @Bean
    @Primary
    Clock tailraceTestClock(ObjectProvider<TailraceTesting> testing, ContextState context) {
        InstantSource source = () -> (context.ready ? testing.getObject().clock() : Clock.systemUTC()).instant();
        return source.withZone(ZoneOffset.UTC);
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
