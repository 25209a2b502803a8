package io.tailrace.executor.run;

import io.tailrace.contract.config.RedactConfig.Scrub;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.claim.HandlerErrorKind;
import io.tailrace.executor.claim.RedactedSqlError;
import io.tailrace.executor.claim.ScrubTable;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Erases a command's secrets in the transaction that completes it. Immutable. */
public final class CommandScrubber {

    private static final Logger LOG = LoggerFactory.getLogger(CommandScrubber.class);

    private final Secrets secrets;
    private final boolean scrubEnabled;
    private final ScrubTable commands;
    private final ExecutorMetrics metrics;

    /** Does nothing for a subscription, because the inbox stores no payload. */
    public CommandScrubber(TailraceConfig config, ChannelHandlers channel, ExecutorMetrics metrics) {
        this.secrets = config.redact().secrets();
        this.scrubEnabled = channel.isCommands() && config.redact().scrub() == Scrub.ON_DONE;
        this.commands = ScrubTable.ofCommands(config.source().tables());
        this.metrics = metrics;
    }

    /** Returns whether finished rows of this name must be scrubbed. */
    boolean needsScrub(String name) {
        return scrubEnabled && !secrets.ofCommand(name).isEmpty();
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
        SecretPaths paths = secrets.ofCommand(name);
        Savepoint savepoint = connection.setSavepoint();
        try {
            return commands.scrub(connection, id, paths);
        } catch (SQLException e) {
            HandlerErrorKind kind = HandlerErrorKind.of(e);
            if (kind == HandlerErrorKind.CONNECTION_LOST || kind == HandlerErrorKind.OUTAGE) {
                throw e;
            }
            connection.rollback(savepoint);
            metrics.recordScrubRejected();
            LOG.error(
                    "A finished row keeps its secrets because the database rejected the update: rowId={} kind=command {}",
                    id,
                    RedactedSqlError.describe(e));
            return false;
        }
    }
}
