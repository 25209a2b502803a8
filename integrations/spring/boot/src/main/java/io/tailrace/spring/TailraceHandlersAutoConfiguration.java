package io.tailrace.spring;

import io.tailrace.client.trace.Tracing;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.payload.RoundTrip;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/** Collects handler, interceptor, upcaster and schedule beans in their {@code @Order}, and the annotated methods of all beans. */
@AutoConfiguration(after = TailraceAutoConfiguration.class)
@ConditionalOnClass(Handlers.class)
@ConditionalOnBean(TailraceTemplate.class)
@Import({
    PayloadCodecConfigurations.Jackson3.class,
    PayloadCodecConfigurations.Jackson2.class,
    RunContextConfigurations.Tenant.class,
    RunContextConfigurations.MissingTenant.class,
    RunContextConfigurations.User.class
})
public class TailraceHandlersAutoConfiguration {
    @Bean
    static HandlerBeans tailraceHandlerBeans(ConfigurableListableBeanFactory beans) {
        return new HandlerBeans(beans);
    }

    @Bean
    SmartInitializingSingleton tailraceRoundTrip(
            ObjectProvider<PayloadCheck> checks, ObjectProvider<Handlers> registries) {
        return () -> checks.ifUnique(check -> registries.ifUnique(
                handlers -> check.use((payload, json) -> RoundTrip.check(handlers, payload, json))));
    }

    @Bean
    @ConditionalOnMissingBean(Transactions.class)
    SpringTransactions tailraceTransactions(TailraceDatabase database) {
        return new SpringTransactions(database.dataSource(), database.transactionManager());
    }

    @Bean
    @ConditionalOnMissingBean
    Handlers tailraceHandlers(
            ConfigurableListableBeanFactory beans,
            Transactions transactions,
            HandlerBeans methods,
            Environment environment) {
        var advice =
                new HandlerAdvice(beans, transactions instanceof SpringTransactions spring ? spring.manager() : null);
        Handlers.Builder builder = Handlers.builder().transactions(transactions);
        beans.getBeanProvider(CommandInterceptor.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(EventInterceptor.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(Tracing.class).ifAvailable(builder::tracing);
        beans.getBeanProvider(RunInterceptor.class).orderedStream().forEach(builder::aroundRuns);
        beans.getBeanProvider(Upcaster.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(Schedule.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(PayloadCodec.class).ifAvailable(builder::payloadCodec);
        if (beans.containsBean("tailraceUserRestorer")) {
            HandlerUser.watch(builder);
        }
        methods.addTo(builder, environment, advice);
        return builder.build();
    }
}
