package io.tailrace.engine.log;

import io.debezium.connector.postgresql.PostgresConnector;
import org.apache.kafka.connect.connector.Task;

/** Debezium's PostgreSQL connector with its task replaced by {@link LogTask}. */
public final class LogConnector extends PostgresConnector {

    /** Called by Debezium through reflection. */
    public LogConnector() {}

    @Override
    public Class<? extends Task> taskClass() {
        return LogTask.class;
    }
}
