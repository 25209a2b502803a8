package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.operations.progress.EngineProgress.ReadHorizon;
import io.tailrace.operations.work.CommandAdmin;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes completed and cancelled commands at an operator's request, ahead of retention. Keeps rows that the engine has
 * not confirmed, and rows whose {@code run_at} is not old enough. Opens a connection for each call. Thread-safe.
 */
public final class CommandPurge {

    /** A record in transit may still need a more recent row. */
    public static final Duration MIN_AGE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(CommandPurge.class);

    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(20);

    /** Outlasts a turn of upkeep, which holds the same lock. */
    private static final Duration LOCK_TIMEOUT = RetentionSchedule.TURN.plusSeconds(20);

    private final TailraceConfig config;
    private final OperatorDatabase database;
    private final TableNames tables;
    private final EngineProgress engine;
    private final PurgeLock purgeLock;
    private final Consumer<String> selectedNames;

    /** @param config restricted to one source */
    public CommandPurge(TailraceConfig config) {
        this(config, _ -> {});
    }

    /** @param selectedNames receives the name of each command that a purge or its dry run selects */
    public CommandPurge(TailraceConfig config, Consumer<String> selectedNames) {
        this.selectedNames = selectedNames;
        this.config = config;
        this.database = new OperatorDatabase(config.source());
        this.tables = config.source().tables();
        this.engine = new EngineProgress(config);
        this.purgeLock = new PurgeLock(tables);
    }

    /**
     * Deletes the commands in batches, holding the purge lock.
     *
     * @param name an exact name, or a prefix followed by {@code .*}
     * @param age the minimum time since the command finished; at least {@link #MIN_AGE}
     * @param dryRun whether to count only
     * @return the number of rows; empty if nothing was deleted because the engine did not confirm the WAL in time
     * @throws OperationFailedException if the database or Kafka fails, the wait for the lock times out, or the executors
     *     still need finished rows
     */
    public Optional<Long> purge(Optional<String> name, Duration age, boolean dryRun) {
        return purge(name, age, dryRun, LOCK_TIMEOUT);
    }

    Optional<Long> purge(Optional<String> name, Duration age, boolean dryRun, Duration lockTimeout) {
        if (age.compareTo(MIN_AGE) < 0) {
            throw new IllegalArgumentException(
                    "the age of the commands to purge must be %s or more, is %s".formatted(MIN_AGE, age));
        }
        if (!dryRun) {
            refuseIfExecutorsNeedRows();
        }
        StopSignal stop = new StopSignal();
        RowPurger rows = RowPurger.ofCommands(tables, name.map(CommandAdmin::likePattern));
        rows.reportNamesTo(selectedNames);
        return database.call("purging commands", connection -> {
            Optional<ReadHorizon> horizon = engine.awaitConfirmed(connection, ENGINE_TIMEOUT, stop);
            if (horizon.isEmpty()) {
                return Optional.empty();
            }
            if (dryRun) {
                return Optional.of(rows.count(connection, age, horizon.get(), stop));
            }
            long deleted = purgeLock
                    .withLock(
                            connection,
                            lockTimeout,
                            stop,
                            () -> rows.delete(connection, age, horizon.get(), Set.of(), stop))
                    .orElseThrow(() -> new OperationFailedException(
                            "upkeep or another purge is deleting rows: nothing was deleted, try again later"));
            LOG.warn("Purged finished commands: rows={}", deleted);
            return Optional.of(deleted);
        });
    }

    private void refuseIfExecutorsNeedRows() {
        String group = config.namespace()
                .executorGroup(Topics.COMMANDS, config.source().name());
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            RereadRows.whyKept(new OffsetCheckpoint(config, group), admin).ifPresent(why -> {
                throw new OperationFailedException("finished commands are not deleted " + why);
            });
        } catch (KafkaException e) {
            throw new OperationFailedException(
                    "nothing was deleted, because Kafka does not tell whether executors still need finished commands",
                    e);
        }
    }
}
