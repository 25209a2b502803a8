package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.Database;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.command.Commands;
import io.tailrace.operations.upkeep.EngineRead.Mark;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes completed and cancelled commands at an operator's request, ahead of retention. Keeps rows that the engine has
 * not confirmed, and rows whose {@code run_at} is not old enough. Opens a connection for each call. Thread-safe.
 */
public final class CommandPurge {

    /** A record in transit may still need a more recent row. */
    public static final Duration LEAST_AGE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(CommandPurge.class);

    private static final Duration ENGINE_PATIENCE = Duration.ofSeconds(20);

    private static final Duration TURN_PATIENCE = Duration.ofSeconds(20);

    private final Database database;
    private final TableNames tables;
    private final EngineRead engine;
    private final CleanUpTurn turn;

    /** @param config restricted to one source */
    public CommandPurge(TailraceConfig config) {
        this.database = new Database(config.source());
        this.tables = config.source().tables();
        this.engine = new EngineRead(config.slot());
        this.turn = new CleanUpTurn(tables);
    }

    /**
     * Deletes the commands in batches, holding the purge lock.
     *
     * @param name an exact name, or a prefix followed by {@code .*}
     * @param age the minimum time since the command finished; at least {@link #LEAST_AGE}
     * @param dryRun whether to count only
     * @return the number of rows; empty if nothing was deleted because the engine did not confirm the WAL in time
     * @throws OperationFailed if the database is unreachable or the wait for the lock times out
     */
    public Optional<Long> purge(Optional<String> name, Duration age, boolean dryRun) {
        return purge(name, age, dryRun, TURN_PATIENCE);
    }

    Optional<Long> purge(Optional<String> name, Duration age, boolean dryRun, Duration turnPatience) {
        if (age.compareTo(LEAST_AGE) < 0) {
            throw new IllegalArgumentException("an age must be %s or more, is %s".formatted(LEAST_AGE, age));
        }
        Waiting waiting = Waiting.unless(new CountDownLatch(1));
        DoneRows rows = DoneRows.ofCommands(tables, name.map(Commands::like));
        return database.call("purging commands", connection -> {
            Optional<Mark> read = engine.all(connection, ENGINE_PATIENCE, waiting);
            if (read.isEmpty()) {
                return Optional.empty();
            }
            if (dryRun) {
                return Optional.of(rows.count(connection, age, read.get(), waiting));
            }
            long deleted = turn.in(
                            connection,
                            turnPatience,
                            waiting,
                            () -> rows.delete(connection, age, read.get(), Set.of(), waiting))
                    .orElseThrow(() -> new OperationFailed(
                            "upkeep or another purge is deleting rows: nothing was deleted, try again later"));
            LOG.warn("Purged finished commands: rows={}", deleted);
            return Optional.of(deleted);
        });
    }
}
