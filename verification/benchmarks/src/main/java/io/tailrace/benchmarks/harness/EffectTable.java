package io.tailrace.benchmarks.harness;

import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/** Queries the rows that handlers write, one for each command that ran. Ranges of command numbers exclude their end. */
record EffectTable(Connection connection) {

    /** Counts the commands of the range that have run. */
    long count(int from, int to) throws SQLException {
        return number("SELECT count(DISTINCT number)" + range(from, to));
    }

    /** Counts all effects, doubles included. */
    long countAll() throws SQLException {
        return number("SELECT count(*) FROM effect");
    }

    /** Counts the effects that handlers have begun to write, without reading the table. At least 1. */
    long begun() throws SQLException {
        return number("SELECT last_value FROM effect_seq_seq");
    }

    /** Counts the commands that had run at a time, given in microseconds since the epoch. */
    long countUntil(int from, int to, long micros) throws SQLException {
        return number("SELECT count(DISTINCT number)" + range(from, to)
                + " AND (EXTRACT(epoch FROM written_at) * 1000000)::bigint <= " + micros);
    }

    int countDuplicates() throws SQLException {
        return (int) number("SELECT count(*) - count(DISTINCT number) FROM effect WHERE number >= 0");
    }

    /** Counts the commands that ran after a later one of their key. */
    int countOutOfOrder(int from, int to) throws SQLException {
        String runs = "SELECT number, max(number) OVER (PARTITION BY key ORDER BY seq) AS latest" + range(from, to);
        return (int) number("SELECT count(*) FROM (" + runs + ") run WHERE number < latest");
    }

    /** The time of the last effect, in microseconds since the epoch. */
    long lastMicros(int from, int to) throws SQLException {
        return number("SELECT (EXTRACT(epoch FROM max(written_at)) * 1000000)::bigint" + range(from, to));
    }

    /** Records when each command first started, with {@code from} as row 0. */
    void loadStartTimes(ArrivalTimes arrivals, int from, int to) throws SQLException {
        SqlRunner.forEach(
                connection,
                "SELECT number, began_micros" + range(from, to),
                row -> Map.entry(row.getInt(1), row.getLong(2)),
                start -> arrivals.add(start.getKey() - from, start.getValue()));
    }

    private static String range(int from, int to) {
        return " FROM effect WHERE number >= " + from + " AND number < " + to;
    }

    private long number(String query) throws SQLException {
        return SqlRunner.list(connection, query, row -> row.getLong(1)).getFirst();
    }
}
