package io.tailrace.spring;

import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.handler.Upcaster;
import javax.sql.DataSource;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.PlatformTransactionManager;

/** Collects handler, interceptor, upcaster and schedule beans in their {@code @Order}. */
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
    @ConditionalOnMissingBean(Transactions.class)
    SpringTransactions tailraceTransactions(DataSource dataSource, PlatformTransactionManager manager) {
        return new SpringTransactions(dataSource, manager);
    }

    @Bean
    @ConditionalOnMissingBean
    Handlers tailraceHandlers(ListableBeanFactory beans, Transactions transactions) {
        Handlers.Builder builder = Handlers.builder().transactions(transactions);
        beans.getBeanProvider(CommandHandler.class)
                .orderedStream()
                .map(ProxiedHandlers::adapt)
                .forEach(builder::add);
        beans.getBeanProvider(EventHandler.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(CommandInterceptor.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(EventInterceptor.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(RunInterceptor.class).orderedStream().forEach(builder::aroundRuns);
        beans.getBeanProvider(Upcaster.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(Schedule.class).orderedStream().forEach(builder::add);
        beans.getBeanProvider(PayloadCodec.class).ifAvailable(builder::payloadCodec);
        return builder.build();
    }
}
