package io.tailrace.executor.run;

import io.tailrace.contract.config.RedactConfig.Scrub;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.HandlerErrorKind;
import io.tailrace.executor.claim.RedactedSqlError;
import io.tailrace.executor.claim.ScrubTable;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.reply.CustomHeaderParser;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.UUID;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Masks a row's secrets in error messages, and erases them from a command in the transaction that completes it.
 * Immutable.
 */
public final class RowSecrets {

    private static final Logger LOG = LoggerFactory.getLogger(RowSecrets.class);

    private final Function<String, SecretPaths> secrets;
    private final boolean scrubEnabled;
    private final ScrubTable commands;
    private final Runnable onRejected;

    private RowSecrets(
            Function<String, SecretPaths> secrets, boolean scrubEnabled, ScrubTable commands, Runnable onRejected) {
        this.secrets = secrets;
        this.scrubEnabled = scrubEnabled;
        this.commands = commands;
        this.onRejected = onRejected;
    }

    /** Creates the instance for commands. */
    public RowSecrets(TailraceConfig config, ExecutorMetrics metrics) {
        this(
                config.redact().secrets()::ofCommand,
                config.redact().scrub() == Scrub.ON_DONE,
                ScrubTable.ofCommands(config.source().tables()),
                metrics::recordScrubRejected);
    }

    /**
     * Creates the instance for events, which only masks errors. The inbox stores no payload, and subscriptions do not
     * scrub the outbox.
     */
    public static RowSecrets ofEvents(TailraceConfig config) {
        return new RowSecrets(
                config.redact().secrets()::ofEvent,
                false,
                ScrubTable.ofCommands(config.source().tables()),
                () -> {});
    }

    /** Creates an instance that treats nothing as secret. */
    public static RowSecrets none(TableNames tables) {
        return new RowSecrets(name -> SecretPaths.NONE, false, ScrubTable.ofCommands(tables), () -> {});
    }

    /** Returns the mask for this row's error messages. */
    SecretMask maskFor(ClaimedRow row) {
        SecretPaths paths = secrets.apply(row.name());
        return paths.isEmpty()
                ? SecretMask.NONE
                : paths.mask(row.payload(), row.contentType(), Headers.of(CustomHeaderParser.parse(row.headersJson())));
    }

    /** Returns whether finished rows of this name must be scrubbed. */
    boolean needsScrub(String name) {
        return scrubEnabled && !secrets.apply(name).isEmpty();
    }

    /**
     * Scrubs a finished, locked row in the current transaction. If the database rejects the update, that is logged and
     * counted; the secrets and the handler's writes both remain.
     *
     * @return whether the row changed
     */
    boolean scrub(Connection connection, UUID id, String name) throws SQLException {
        if (!needsScrub(name)) {
            return false;
        }
        SecretPaths paths = secrets.apply(name);
        Savepoint savepoint = connection.setSavepoint();
        try {
            return commands.scrub(connection, id, paths);
        } catch (SQLException e) {
            HandlerErrorKind kind = HandlerErrorKind.of(e);
            if (kind == HandlerErrorKind.CONNECTION_LOST || kind == HandlerErrorKind.OUTAGE) {
                throw e;
            }
            connection.rollback(savepoint);
            onRejected.run();
            LOG.error(
                    "A finished row keeps its secrets because the database rejected the update: rowId={} kind=command {}",
                    id,
                    RedactedSqlError.describe(e));
            return false;
        }
    }
}
