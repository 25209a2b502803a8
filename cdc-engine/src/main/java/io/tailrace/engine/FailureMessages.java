package io.tailrace.engine;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.postgres.ConnectFailure;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;

/** Formats the error that ended or prevented an engine run as a message for logs and health checks. */
final class FailureMessages {

    private static final int MAX_MESSAGE_BYTES = 400;

    private FailureMessages() {}

    /** Whether the error needs an operator: a wrong user, password or database, or a missing privilege. */
    static boolean needsOperator(SQLException e) {
        return SqlStates.kindOf(e.getSQLState())
                .filter(FailureKind.OPERATOR::equals)
                .isPresent();
    }

    static StartRefused toRefusal(SourceConfig source, SQLException e) {
        StartRefused refused = new StartRefused(describe(source, e));
        refused.initCause(e);
        return refused;
    }

    static String describe(SourceConfig source, SQLException e) {
        if (e instanceof ConnectFailure connectFailure && connectFailure.needsOperator()) {
            return String.valueOf(e.getMessage());
        }
        if (!"42501".equals(e.getSQLState())) {
            return "a call to the database failed: " + e.getMessage();
        }
        if (String.valueOf(e.getMessage()).contains("pg_logical_emit_message")) {
            return ("The engine cannot write heartbeats: %s. As a superuser in database %s, run: GRANT EXECUTE ON FUNCTION "
                            + "pg_logical_emit_message(boolean, text, text, boolean) TO %s. Before PostgreSQL 17, omit the last boolean")
                    .formatted(e.getMessage(), source.database(), TableNames.quoted(source.user()));
        }
        return ("The database %s at %s:%d refuses user %s: %s. As an administrator, grant the missing privileges: GRANT "
                        + "USAGE ON SCHEMA %7$s TO %6$s; GRANT SELECT, UPDATE ON %8$s TO %6$s")
                .formatted(
                        source.database(),
                        source.host(),
                        source.port(),
                        source.user(),
                        e.getMessage(),
                        TableNames.quoted(source.user()),
                        TableNames.quoted(source.tables().schema()),
                        source.tables().qualified(TableNames.SOURCE));
    }

    static String describe(RuntimeException error, KafkaConfig kafka) {
        return error instanceof KafkaException ? KafkaErrors.describeAtStart(error, kafka) : error.toString();
    }

    @SuppressWarnings("ReferenceEquality") // Exceptions have no equality of their own.
    static String describe(Optional<Throwable> cause) {
        if (cause.isEmpty()) {
            return "Debezium has stopped";
        }
        Throwable root = cause.get();
        while (root.getCause() != null && root.getCause() != root) {
            root = root.getCause();
        }
        if (root instanceof StartRefused) {
            return String.valueOf(root.getMessage());
        }
        return "the replication stream has ended: " + ErrorDetails.truncate(root.toString(), MAX_MESSAGE_BYTES)
                + KafkaErrors.advice(cause.get());
    }
}
