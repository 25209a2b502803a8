package io.tailrace.operations;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.read.NewestPosition;
import io.tailrace.postgres.CopyCheck;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Stops an operation that would change the topics according to the tables of a copy. A copy lacks the original's newer
 * rows, so it would, for example, remove their dead letters. Not thread-safe.
 */
public final class CopyGuard {

    private final TailraceConfig config;
    private Optional<String> knownPosition = Optional.empty();

    /** Creates a guard for the periodic jobs of one source. */
    public CopyGuard(TailraceConfig config) {
        this.config = config;
    }

    /**
     * Checks the database before each pass, because a dump may be restored over it. Asks Kafka only if the known position
     * does not settle that, so that overdue rows are still reported while Kafka is down.
     *
     * @throws OperationFailedException if the database may be a copy
     */
    public void check(Connection session) throws SQLException {
        if (knownPosition.isPresent()
                && CopyCheck.read(session, config).doubt(knownPosition).isEmpty()) {
            return;
        }
        try {
            knownPosition = NewestPosition.jsonIfReadable(config);
        } catch (RetriableException kafkaIsDown) {
            // The job reports that, and the database's own evidence still counts.
        }
        Optional<String> doubt = CopyCheck.read(session, config).doubt(knownPosition);
        if (doubt.isPresent()) {
            throw new OperationFailedException(doubt.get());
        }
    }

    /** @throws OperationFailedException if one of the configured databases may be a copy */
    public static void requireOriginal(TailraceConfig config) {
        doubt(config).ifPresent(reason -> {
            throw new OperationFailedException(reason);
        });
    }

    /** Returns why one of the configured databases may be a copy, and the fix. */
    public static Optional<String> doubt(TailraceConfig config) {
        return config.eachSource().stream()
                .flatMap(source -> doubtOf(source)
                        .map(reason -> config.sources().size() == 1
                                ? reason
                                : source.source().name() + ": " + reason)
                        .stream())
                .findFirst();
    }

    private static Optional<String> doubtOf(TailraceConfig source) {
        Optional<String> position = NewestPosition.jsonIfReadable(source);
        // The comparison works on a schema of any version.
        try (Connection connection =
                Sessions.of(source.source(), SessionPurpose.OPERATOR).open()) {
            return CopyCheck.read(connection, source).doubt(position);
        } catch (SQLException unreachable) {
            // The operation reports this itself if it needs that database.
            return Optional.empty();
        }
    }
}
