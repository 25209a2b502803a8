package io.tailrace.proof.router;

import io.tailrace.proof.load.Inserts;
import java.sql.Connection;
import java.sql.SQLException;

/** Inserts the events that the proof writes itself, at moments of its choice. Not thread-safe. */
record Events(Connection connection, Inserts inserts) {

    /** Returns the event's id. */
    String insert(String name, String key) throws SQLException {
        return inserts.event(connection, name, key, false);
    }

    void commit() throws SQLException {
        connection.commit();
    }
}
