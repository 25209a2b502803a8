package io.tailrace.spring;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Publishes events and schedules commands in the caller's Spring transaction. Thread-safe. */
public class TailraceTemplate {
    private final TailraceClient client;
    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate mandatory;

    /** Creates a template. The manager must manage the transactions of this data source. */
    public TailraceTemplate(TailraceClient client, DataSource dataSource, PlatformTransactionManager manager) {
        this.client = client;
        this.dataSource = dataSource;
        jdbc = new JdbcTemplate(dataSource);
        mandatory = new TransactionTemplate(manager);
        mandatory.setPropagationBehavior(TransactionDefinition.PROPAGATION_MANDATORY);
    }

    /** Publishes the event and returns its id. */
    public UUID publish(Event event) {
        return write(connection -> client.outbox().publish(connection, event));
    }

    /** Schedules the command to run after the commit and returns its id. */
    public UUID schedule(Command command) {
        return write(connection -> client.commands().schedule(connection, command));
    }

    /** Schedules the command to run after the delay and returns its id. */
    public UUID schedule(Command command, Duration delay) {
        return write(connection -> client.commands().schedule(connection, command, delay));
    }

    /** Schedules the command to run at the given time and returns its id. */
    public UUID schedule(Command command, Instant runAt) {
        return write(connection -> client.commands().schedule(connection, command, runAt));
    }

    private UUID write(ConnectionCallback<UUID> insert) {
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.hasResource(dataSource)) {
            throw new IllegalTransactionStateException("No transaction is active on Tailrace's DataSource. "
                    + "Call from a @Transactional method whose transaction manager uses that DataSource.");
        }
        if (!TransactionSynchronizationManager.isSynchronizationActive()) {
            throw new IllegalTransactionStateException(
                    "The transaction has already ended, so the row would not be committed. "
                            + "Use @EventListener, the phase BEFORE_COMMIT or a REQUIRES_NEW transaction.");
        }
        // An ORM's buffered writes must take their row locks before the insert.
        mandatory.executeWithoutResult(TransactionStatus::flush);
        return Objects.requireNonNull(jdbc.execute(insert));
    }
}
