package io.tailrace.executor.run;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.DeclaredSecrets;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.schema.SecretTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An executor's copy of the declared secrets: those of its settings, and those of the table {@code secret_path}.
 *
 * <p>A row's record names the paths that were stored when the row was committed. If the copy lacks one of them, or the
 * record has only the row's id, the table is read before the row runs. Other rows cause no query. Thread-safe.
 */
public final class KnownSecrets {

    private static final Logger LOG = LoggerFactory.getLogger(KnownSecrets.class);

    /** How long an older row can miss a new path, and how long a forgotten path still applies. */
    public static final Duration MAX_AGE = Duration.ofSeconds(10);

    private record Copy(List<DeclaredSecret> stored, DeclaredSecrets all, long readAtNanos) {

        Duration age() {
            return Duration.ofNanos(System.nanoTime() - readAtNanos);
        }
    }

    private final RedactConfig own;
    private final SecretTable table;
    private final AtomicReference<Copy> copy;

    public KnownSecrets(RedactConfig own, TableNames tables) {
        this.own = own;
        this.table = new SecretTable(tables);
        this.copy =
                new AtomicReference<>(new Copy(List.of(), own.with(List.of()), System.nanoTime() - MAX_AGE.toNanos()));
    }

    public DeclaredSecrets current() {
        return copy().all();
    }

    /** Makes {@link #current} cover the task's row, with a query in the connection's transaction if necessary. */
    void catchUp(Connection connection, RowTask task) throws SQLException {
        if (mayLack(task)) {
            read(connection);
        }
    }

    /** Is called every {@link #MAX_AGE}. A failure is left to the workers, who report an outage. */
    public void refresh(DataSource pool) {
        try (Connection connection = pool.getConnection()) {
            read(connection);
            connection.rollback();
        } catch (SQLException e) {
            LOG.debug("Failed to read the paths of secrets; will retry", e);
        }
    }

    /** For the fast path, which has neither records nor a thread. */
    public void readIfOld(Connection connection) throws SQLException {
        if (copy().age().compareTo(MAX_AGE) >= 0) {
            read(connection);
        }
    }

    /** Whether a path that was stored before the task's row may be missing. */
    boolean mayLack(RowTask task) {
        Copy known = copy();
        DueRecord record = task.record();
        Headers headers = record.headers();
        boolean hasOnlyId = headers.has(PayloadForm.OMITTED) && !headers.has(HeaderName.CONTENT_TYPE);
        return (hasOnlyId || !known.all().covers(headers, record.row().event() == null))
                && known.age().compareTo(task.timeInQueue()) >= 0;
    }

    private void read(Connection connection) throws SQLException {
        long now = System.nanoTime();
        List<DeclaredSecret> stored = table.read(connection);
        Copy before = copy();
        Copy fresh = new Copy(stored, stored.equals(before.stored()) ? before.all() : own.with(stored), now);
        // Of two workers that read at once, the later one knows more.
        copy.updateAndGet(other -> other.readAtNanos() - now > 0 ? other : fresh);
    }

    private Copy copy() {
        return Objects.requireNonNull(copy.get());
    }
}
