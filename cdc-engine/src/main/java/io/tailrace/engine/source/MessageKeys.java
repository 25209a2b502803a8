package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Reads the key with which the SQL functions sign WAL messages, and which messages need no signature. */
@FunctionalInterface
public interface MessageKeys {

    /** Accepts every message, as befits those that the engine makes itself. */
    MessageKeys NONE = () -> new Policy(null, Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * What the database required at one moment. Times are microseconds since 1970 by the database's clock.
     *
     * @param key null if the schema has no key, so that every message is accepted
     * @param unsignedUntil events and control messages that committed up to this time need no signature
     */
    record Policy(@Nullable Bytes key, long unsignedUntil, long readAt) {

        @Override
        public String toString() {
            return "Policy[unsignedUntil=" + unsignedUntil + ", readAt=" + readAt + "]";
        }
    }

    /** @throws IllegalStateException if the database cannot tell, which ends the engine's run */
    Policy read();

    /** Connects only for a lookup. A schema that has lost its key signs nothing, so all its messages are accepted. */
    static MessageKeys in(SourceConnections connections, TableNames tables) {
        String view = tables.qualified("message_signing");
        // Keeps both infinities within a bigint.
        String required =
                "SELECT key, (extract(epoch FROM least(greatest(unsigned_until, 'epoch'), '9999-01-01')) * 1000000)::bigint FROM "
                        + view;
        return () -> {
            try (Connection connection = connections.openSql("tailrace engine")) {
                long now = Sql.one(
                        connection,
                        "SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint",
                        row -> row.getLong(1));
                return Sql.first(connection, required, row -> {
                            byte[] key = row.getBytes(1);
                            if (key == null) {
                                throw new SQLException("GRANT UPDATE ON %s to the engine's role"
                                        .formatted(tables.qualified(TableNames.SOURCE)));
                            }
                            return new Policy(Bytes.of(key), row.getLong(2), now);
                        })
                        .orElse(new Policy(null, Long.MAX_VALUE, now));
            } catch (SQLException e) {
                String fix = "42501".equals(e.getSQLState())
                        ? ". Fix: GRANT SELECT ON " + view + " TO the engine's role"
                        : "";
                throw new IllegalStateException(
                        "cannot read the key of WAL messages from %s: %s%s".formatted(view, e.getMessage(), fix), e);
            }
        };
    }
}
