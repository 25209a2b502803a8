package billing;

import io.micronaut.context.annotation.Bean;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Factory;
import io.micronaut.context.annotation.Value;
import io.tailrace.client.TailraceClient;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.jdbc.JoiningDataSource;
import io.tailrace.runtime.Tailrace;
import jakarta.inject.Singleton;
import java.nio.file.Path;
import java.sql.SQLException;
import javax.sql.DataSource;

@Factory
class TailraceSetup {
    @Context
    @Bean(preDestroy = "close")
    Tailrace tailrace(Billing billing, DataSource dataSource, @Value("${tailrace.config}") Path file)
            throws SQLException {
        var handlers = Handlers.builder()
                .addMethods(billing)
                .transactions(dataSource.unwrap(JoiningDataSource.class))
                .build();
        return Tailrace.builder(file).handlers(handlers).start();
    }

    @Singleton
    TailraceClient client(Tailrace tailrace) {
        return tailrace.client();
    }
}
