package io.tailrace.spring;

import io.tailrace.client.TailraceClient;
import io.tailrace.contract.config.TailraceConfig;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.PlatformTransactionManager;

/** Provides a {@link TailraceTemplate} for the application's primary data source and transaction manager. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration"
        })
@ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(DataSource.class)
public class TailraceAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    TailraceClient tailraceClient(ObjectProvider<TailraceConfig> config) {
        TailraceClient.Builder client = TailraceClient.builder();
        config.ifAvailable(given -> client.tables(given.sources().get(0).tables())
                .outboxMode(given.outbox().mode()));
        return client.build();
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceTemplate tailraceTemplate(
            TailraceClient client, DataSource dataSource, PlatformTransactionManager manager) {
        return new TailraceTemplate(client, dataSource, manager);
    }
}
