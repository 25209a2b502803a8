package billing;

import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.core.annotation.Order;
import io.micronaut.core.order.Ordered;
import io.tailrace.executor.jdbc.JoiningDataSource;
import jakarta.inject.Singleton;
import javax.sql.DataSource;

@Singleton
@Order(Ordered.HIGHEST_PRECEDENCE)
class JoinPool implements BeanCreatedEventListener<DataSource> {
    @Override
    public DataSource onCreated(BeanCreatedEvent<DataSource> event) {
        boolean isDefault = event.getBeanIdentifier().getName().equals("default");
        return isDefault ? new JoiningDataSource(event.getBean()) : event.getBean();
    }
}
