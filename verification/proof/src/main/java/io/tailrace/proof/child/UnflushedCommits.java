package io.tailrace.proof.child;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.proof.child.KillPointInterceptor.ExecutorStep;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Finds the moment at which a handler runs while its worker's previous commit is visible and not flushed. Thread-safe. */
public final class UnflushedCommits {

    /** The prefix of the keys whose commands take no time, so that they share flushes. Each key has few of them. */
    public static final String KEY_PREFIX = "quick/";

    /** Followed by a command id: reports that a command runs again which was completed before a database crash. */
    public static final String UNDONE = "undone ";

    /** The previous commit lies behind the position at which its handler ended. */
    private static final String OBSERVE = """
            SELECT pg_current_wal_insert_lsn()::text, pg_backend_pid(),
                   pg_current_wal_flush_lsn() < ?::pg_lsn AND EXISTS (
                       SELECT FROM tailrace.internal_command WHERE id = ? AND status = 'COMPLETED' AND ordering_key <> ?)""";

    private static final ThreadLocal<Run> PREVIOUS =
            ThreadLocal.withInitial(() -> new Run(new UUID(0, 0), "0/0", 0, false));

    private final Set<UUID> completedBeforeCrash = ConcurrentHashMap.newKeySet();
    private final ParentChannel parent;

    private record Run(UUID id, String walPosition, long backend, boolean followsUnflushed) {}

    UnflushedCommits(ParentChannel parent) {
        this.parent = parent;
    }

    static boolean concerns(CommandContext command) {
        return command.orderingKey().orElse("").startsWith(KEY_PREFIX);
    }

    /** Call this at the end of a handler. */
    void observe(CommandContext command) throws SQLException {
        if (completedBeforeCrash.remove(command.id())) {
            ParentChannel.report(UNDONE + command.id());
        }
        Run previous = PREVIOUS.get();
        Run run;
        try (PreparedStatement query = command.connection().prepareStatement(OBSERVE)) {
            query.setString(1, previous.walPosition());
            query.setObject(2, previous.id());
            query.setString(3, command.orderingKey().orElseThrow());
            ResultSet row = query.executeQuery();
            row.next();
            run = new Run(command.id(), row.getString(1), row.getLong(2), row.getBoolean(3));
        }
        PREVIOUS.set(run);
        if (run.followsUnflushed()) {
            parent.onStep(ExecutorStep.BEFORE_FLUSH);
            parent.onStep(ExecutorStep.DATABASE_CRASH_BEFORE_FLUSH, () -> {
                completedBeforeCrash.add(previous.id());
                // When a backend is killed, PostgreSQL ends all others and discards its WAL buffers.
                ProcessHandle.of(run.backend()).ifPresent(ProcessHandle::destroyForcibly);
            });
        }
    }
}
