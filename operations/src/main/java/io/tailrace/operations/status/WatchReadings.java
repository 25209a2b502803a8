package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.history.History;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The readings of one look of a {@link StallWatch}, with one connection to each source. Not thread-safe. */
final class WatchReadings implements StallReadings, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(WatchReadings.class);

    private final TailraceConfig config;
    private final Reading<KafkaProgress> progress;
    private final Optional<KafkaProgress> earlier;
    private final Map<String, Reading<Connection>> connections = new HashMap<>();

    /** @param earlier the progress at the look before this one */
    WatchReadings(TailraceConfig config, Reading<KafkaProgress> progress, Optional<KafkaProgress> earlier) {
        this.config = config;
        this.progress = progress;
        this.earlier = earlier;
    }

    @Override
    public TailraceConfig config() {
        return config;
    }

    @Override
    public Reading<KafkaProgress> progress() {
        return progress;
    }

    @Override
    public Optional<Boolean> hasMoved(String id) {
        return earlier.flatMap(before -> progress.value().map(now -> now.hasMovedSince(before, id)));
    }

    @Override
    public Reading<Map<String, List<PauseAdmin.Pause>>> pauses(SourceConfig source) {
        return fromDatabase(
                source,
                List.of("pauses"),
                database -> PauseAdmin.byChannel(
                        source,
                        KafkaProgress.executorChannels(config),
                        database,
                        OptionalInt.of(RowConcerns.MAX_PAUSED_ROWS + 1)));
    }

    @Override
    public Reading<Optional<History>> history() {
        return Reading.of(Optional.empty());
    }

    /** Keeps nothing, because a verdict takes each reading once. */
    @Override
    public <T> Reading<T> fromDatabase(SourceConfig source, List<?> key, Function<OperatorDatabase, T> read) {
        try {
            return connections
                    .computeIfAbsent(source.name(), _ -> connect(source))
                    .map(connection -> read.apply(OperatorDatabase.on(source, connection)));
        } catch (OperationFailedException e) {
            LOG.debug("A read for the check of progress failed", e);
            return Reading.failed(String.valueOf(e.getMessage()));
        }
    }

    private static Reading<Connection> connect(SourceConfig source) {
        try {
            return Reading.of(Sessions.of(source, SessionPurpose.CONSOLE)
                    .named("tailrace watch")
                    .openMigrated());
        } catch (SQLException e) {
            LOG.debug("Cannot connect for the check of progress", e);
            return Reading.failed(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void close() {
        for (Reading<Connection> connection : connections.values()) {
            try {
                if (connection.value().isPresent()) {
                    connection.value().get().close();
                }
            } catch (SQLException e) {
                LOG.debug("The session for the check of progress had already ended", e);
            }
        }
    }
}
