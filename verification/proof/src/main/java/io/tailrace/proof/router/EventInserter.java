package io.tailrace.proof.router;

import io.tailrace.proof.load.RowInserter;
import java.sql.Connection;
import java.sql.SQLException;

/** Inserts the events that the router's crash test needs at specific moments, outside its workload. Not thread-safe. */
record EventInserter(Connection connection, RowInserter inserts) {

    /** Returns the event's id. */
    String insert(String name, String key) throws SQLException {
        return inserts.insertEvent(connection, name, key, false);
    }

    void commit() throws SQLException {
        connection.commit();
    }
}
