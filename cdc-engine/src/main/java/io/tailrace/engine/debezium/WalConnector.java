package io.tailrace.engine.debezium;

import io.debezium.connector.postgresql.PostgresConnector;
import org.apache.kafka.connect.connector.Task;

/** Debezium's PostgreSQL connector with its task replaced by {@link WalConnectorTask}. */
public final class WalConnector extends PostgresConnector {

    /** Called by Debezium through reflection. */
    public WalConnector() {}

    @Override
    public Class<? extends Task> taskClass() {
        return WalConnectorTask.class;
    }
}
