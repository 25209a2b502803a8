package io.tailrace.spring;

import io.tailrace.client.CancelResult;
import io.tailrace.client.Command;
import io.tailrace.client.CommandChange;
import io.tailrace.client.CommandState;
import io.tailrace.client.Event;
import io.tailrace.client.InboxOutcome;
import io.tailrace.client.OutboxHook;
import io.tailrace.client.RowType;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.schema.Declarations;
import io.tailrace.spring.events.EventTarget;
import io.tailrace.spring.events.Forwarding;
import io.tailrace.spring.events.PendingEvents;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Publishes events and schedules commands in the caller's Spring transaction. Thread-safe. */
public class TailraceTemplate {
    private final TailraceClient client;
    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate mandatory;
    private final TransactionTemplate required;
    private final PayloadWriter payloads;
    private final EventTarget target;
    private volatile @Nullable Declarations declarations;

    /** Creates a template. The manager must manage the transactions of this data source. */
    public TailraceTemplate(TailraceClient client, DataSource dataSource, PlatformTransactionManager manager) {
        this(client, dataSource, manager, payload -> {
            throw new IllegalStateException(
                    "No JSON mapper is available for " + payload.getClass().getName()
                            + ". Add Boot's JSON starter, mark one Jackson mapper bean @Primary, or declare a PayloadWriter bean.");
        });
    }

    /** Creates a template that also supports {@link #toJson}. */
    public TailraceTemplate(
            TailraceClient client, DataSource dataSource, PlatformTransactionManager manager, PayloadWriter payloads) {
        this.payloads = payloads;
        this.client = client;
        this.dataSource = dataSource;
        jdbc = new JdbcTemplate(dataSource);
        mandatory = new TransactionTemplate(manager);
        mandatory.setPropagationBehavior(TransactionDefinition.PROPAGATION_MANDATORY);
        required = new TransactionTemplate(manager);
        target = new EventTarget(client.outbox(), this::write, jdbc);
        TransactionEnds.watch(manager);
    }

    /**
     * Converts a payload with the application's mapper, as in {@code Event.of(name).json(tailrace.toJson(order))}. Needs no
     * transaction. A string becomes a JSON string.
     *
     * @throws IllegalStateException if the application has no mapper
     */
    public String toJson(Object payload) {
        try {
            String json = payloads.write(payload);
            Forwarding.converted(payload, json);
            return json;
        } catch (IOException e) {
            throw new IllegalArgumentException(payload.getClass().getName() + " cannot be written as JSON", e);
        }
    }

    /** Publishes the event and returns its id. */
    public UUID publish(Event event) {
        return write(connection -> client.outbox().publish(connection, event));
    }

    /** Publishes an object with {@link TailraceEvent} and returns the event's id. */
    public UUID publish(Object event) {
        return publish(event(event));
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

    /** Schedules an object with {@link TailraceCommand} to run after the commit and returns the command's id. */
    public UUID schedule(Object command) {
        return schedule(command(command));
    }

    /** Schedules an object with {@link TailraceCommand} to run after the delay and returns the command's id. */
    public UUID schedule(Object command, Duration delay) {
        return schedule(command(command), delay);
    }

    /** Schedules an object with {@link TailraceCommand} to run at the given time and returns the command's id. */
    public UUID schedule(Object command, Instant runAt) {
        return schedule(command(command), runAt);
    }

    /** Converts an object with {@link TailraceEvent}, so that it can get headers. */
    public Event event(Object event) {
        return RowType.toEvent(event, this::toJson);
    }

    /** Converts an object with {@link TailraceCommand}, so that it can get a deduplication key. */
    public Command command(Object command) {
        Command row = RowType.toCommand(command, this::toJson);
        // The application may also pass the command that it schedules to Spring's listeners.
        OutboxHook.hasRow(command);
        return row;
    }

    /** Publishes the events as one batch and returns their ids in order. */
    public List<UUID> publishAll(List<Event> events) {
        return write(connection -> client.outbox().publishAll(connection, events));
    }

    /** Publishes objects with {@link TailraceEvent} as one batch and returns the events' ids in order. */
    public List<UUID> publishAll(Collection<?> events) {
        return publishAll(events.stream().map(this::event).toList());
    }

    /** Schedules the commands as one batch and returns their ids in order. */
    public List<UUID> scheduleAll(List<Command> commands) {
        return write(connection -> client.commands().scheduleAll(connection, commands));
    }

    /** Schedules a batch to run after the delay. */
    public List<UUID> scheduleAll(List<Command> commands, Duration delay) {
        return write(connection -> client.commands().scheduleAll(connection, commands, delay));
    }

    /** Schedules a batch to run at the given time. */
    public List<UUID> scheduleAll(List<Command> commands, Instant runAt) {
        return write(connection -> client.commands().scheduleAll(connection, commands, runAt));
    }

    /** Schedules objects with {@link TailraceCommand} as one batch. */
    public List<UUID> scheduleAll(Collection<?> commands) {
        return scheduleAll(commands.stream().map(this::command).toList());
    }

    /** Schedules objects with {@link TailraceCommand} as one batch, to run after the delay. */
    public List<UUID> scheduleAll(Collection<?> commands, Duration delay) {
        return scheduleAll(commands.stream().map(this::command).toList(), delay);
    }

    /** Schedules objects with {@link TailraceCommand} as one batch, to run at the given time. */
    public List<UUID> scheduleAll(Collection<?> commands, Instant runAt) {
        return scheduleAll(commands.stream().map(this::command).toList(), runAt);
    }

    /** Cancels a pending command. The result says whether that was still possible. */
    public CommandChange cancel(UUID id) {
        return write(connection -> client.commands().cancel(connection, id));
    }

    /** Like {@link #cancel}, but a running command is not retried if that run fails. */
    public CancelResult requestCancel(UUID id) {
        return write(connection -> client.commands().requestCancel(connection, id));
    }

    /** Moves a pending command to the given time. */
    public CommandChange reschedule(UUID id, Instant runAt) {
        return write(connection -> client.commands().reschedule(connection, id, runAt));
    }

    /** Makes a pending command due after the delay, counted from now. */
    public CommandChange reschedule(UUID id, Duration delay) {
        return write(connection -> client.commands().reschedule(connection, id, delay));
    }

    /** Makes a pending command due now. */
    public CommandChange runNow(UUID id) {
        return write(connection -> client.commands().runNow(connection, id));
    }

    /** Reads a command's state, which is empty if no command has this id. Needs no transaction. */
    public Optional<CommandState> commandState(UUID id) {
        ConnectionCallback<Optional<CommandState>> query =
                connection -> client.commands().state(connection, id);
        return Objects.requireNonNull(jdbc.execute(query));
    }

    /**
     * Runs the work unless the consumer has already handled the event. The work commits together with the inbox's record
     * of the event, in the caller's transaction on Tailrace's data source, or else in a new one.
     *
     * @param consumer a lasting name of 1 to 60 characters of a-z, 0-9, '_' and '-'; each name handles an event once
     * @param eventId the record's {@code ce_id} header
     * @return whether the work ran
     * @throws CannotAcquireLockException if another transaction is handling the event; try again, as it may roll back
     */
    public boolean once(String consumer, UUID eventId, Runnable work) {
        InboxOutcome outcome = required.execute(
                _ -> write(connection -> client.inbox().once(connection, consumer, eventId, work::run)));
        if (outcome == InboxOutcome.RUNNING) {
            throw new CannotAcquireLockException(
                    "Another transaction of %s is handling the event %s. Try again.".formatted(consumer, eventId));
        }
        return outcome == InboxOutcome.RAN;
    }

    /**
     * Gives a row to an object from Spring's {@code publishEvent}, at the latest when the transaction commits.
     *
     * @param isStated whether {@code tailrace.application-events} is true
     * @throws IllegalTransactionStateException if there is no transaction that could commit the row
     */
    void publishByCommit(Object event, boolean isStated, boolean hasListeners) {
        Object holder = TransactionSynchronizationManager.getResource(dataSource);
        boolean canWait = holder != null && TransactionEnds.isOpen(holder);
        requireOpenTransaction(canWait ? OrmCallback.NONE : OrmCallback.current());
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalTransactionStateException("The transaction is read-only. Publish in one that can write.");
        }
        // Refuses a connection that a query has bound to the transaction of another database.
        mandatory.executeWithoutResult(_ -> {});
        PendingEvents.add(event(event), target, isStated, hasListeners);
        if (!canWait) {
            PendingEvents.write();
        }
    }

    private <T> T write(ConnectionCallback<T> statement) {
        OrmCallback callback = OrmCallback.current();
        requireOpenTransaction(callback);
        mandatory.executeWithoutResult(status -> {
            // An ORM's buffered writes take their row locks before the insert. A callback's row cannot wait for that,
            // because nothing runs between the commit's flush and the commit.
            if (callback == OrmCallback.NONE) {
                status.flush();
            }
        });
        Declarations first = declarations;
        return Objects.requireNonNull(jdbc.execute((Connection connection) -> {
            if (first != null) {
                first.precede(connection).ifPresent(TailraceTemplate::runAfterCommit);
            }
            return statement.doInConnection(connection);
        }));
    }

    private static void runAfterCommit(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                action.run();
            }
        });
    }

    /** Covers the writes of an application that is still starting, or has started before its database. */
    void declareFirst(Declarations first) {
        declarations = first;
    }

    private void requireOpenTransaction(OrmCallback callback) {
        Object holder = TransactionSynchronizationManager.getResource(dataSource);
        if (holder != null
                && (TransactionEnds.hasEnded(holder, callback)
                        || !TransactionSynchronizationManager.isSynchronizationActive())) {
            throw new IllegalTransactionStateException(
                    "The transaction has already ended, so the row would not be committed. "
                            + "Use @EventListener, the phase BEFORE_COMMIT or a REQUIRES_NEW transaction.");
        }
        if (holder == null || !TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalTransactionStateException("No transaction is active on Tailrace's DataSource. "
                    + "Call from a @Transactional method whose transaction manager uses that DataSource.");
        }
    }
}
