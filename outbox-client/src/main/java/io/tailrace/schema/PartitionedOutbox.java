package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;

/** Converts the outbox to a partitioned table, so that old rows can be removed by dropping partitions. */
final class PartitionedOutbox {

    private static final int MOST_BYTES = 63;

    /** Low, because each attempt scans the whole table. */
    private static final int TRIES = 2;

    private PartitionedOutbox() {}

    static String sql(TableNames tables, Ownership ownership) {
        return template(tables, ownership).fillResource("partition_outbox.sql");
    }

    static Template template(TableNames tables, Ownership ownership) {
        return withPartition(withPartition(Template.of(tables).with(ownership), tables, "default"), tables, "first");
    }

    /** @return false if the outbox is already partitioned */
    static boolean make(Connection connection, TableNames tables, Ownership ownership) throws SQLException {
        boolean isPlain = Jdbc.exists(
                connection,
                "SELECT FROM pg_catalog.pg_class WHERE oid = ?::regclass AND relkind = 'r'",
                tables.qualified(tables.outbox()));
        if (isPlain) {
            new BusyTables(connection, tables.schema(), TRIES, line -> {})
                    .change("partitioning the outbox", () -> Jdbc.run(connection, sql(tables, ownership)));
        }
        return isPlain;
    }

    private static Template withPartition(Template template, TableNames tables, String which) {
        String ofOutbox = tables.outbox() + "_" + which;
        String name = ofOutbox.getBytes(StandardCharsets.UTF_8).length <= MOST_BYTES ? ofOutbox : "outbox_" + which;
        String qualified = tables.qualified(name);
        return template.with("outbox_" + which + "_name", TableNames.quoted(name))
                .with("outbox_" + which, qualified)
                .with("outbox_" + which + "_text", Template.literal(qualified));
    }
}
