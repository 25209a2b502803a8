package io.tailrace.operations;

import io.tailrace.broker.read.NewestPosition;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.CopyCheck;
import java.util.Optional;

/**
 * Stops an operation that would change the topics according to the tables of a copy. A copy lacks the original's newer
 * rows, so it would, for example, remove their dead letters. Stateless.
 */
public final class CopyGuard {

    private CopyGuard() {}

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
        try {
            return new OperatorDatabase(source.source())
                    .call("looking for the slot", connection -> CopyCheck.read(connection, source))
                    .doubt(position);
        } catch (OperationFailedException unreachable) {
            // The operation reports this itself if it needs that database.
            return Optional.empty();
        }
    }
}
