package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;

/** Converts the outbox to a partitioned table, so that old rows can be removed by dropping partitions. */
final class PartitionedOutbox {

    private static final int MAX_IDENTIFIER_BYTES = 63;

    /** Low, because each attempt scans the whole table. */
    private static final int MAX_ATTEMPTS = 2;

    private PartitionedOutbox() {}

    static String sql(TableNames tables, Ownership ownership) {
        return template(tables, ownership).fillResource("partition_outbox.sql");
    }

    static SqlTemplate template(TableNames tables, Ownership ownership) {
        return withPartition(withPartition(SqlTemplate.of(tables).with(ownership), tables, "default"), tables, "first");
    }

    /** @return false if the outbox is already partitioned */
    static boolean convert(Connection connection, TableNames tables, Ownership ownership) throws SQLException {
        boolean unpartitioned = SchemaJdbc.exists(
                connection,
                "SELECT FROM pg_catalog.pg_class WHERE oid = ?::regclass AND relkind = 'r'",
                tables.qualified(tables.outbox()));
        if (unpartitioned) {
            new MigrationLock(connection, tables.schema(), MAX_ATTEMPTS, _ -> {})
                    .runWithRetries(
                            "partitioning the outbox", () -> SchemaJdbc.run(connection, sql(tables, ownership)));
        }
        return unpartitioned;
    }

    private static SqlTemplate withPartition(SqlTemplate template, TableNames tables, String suffix) {
        String preferredName = tables.outbox() + "_" + suffix;
        String name = preferredName.getBytes(StandardCharsets.UTF_8).length <= MAX_IDENTIFIER_BYTES
                ? preferredName
                : "outbox_" + suffix;
        String qualified = tables.qualified(name);
        return template.with("outbox_" + suffix + "_name", TableNames.quoted(name))
                .with("outbox_" + suffix, qualified)
                .with("outbox_" + suffix + "_text", SqlTemplate.literal(qualified));
    }
}
