package io.tailrace.testing;

import java.sql.SQLException;

/** An ORM's session on the test's connection, such as a JPA entity manager. */
public interface OrmSession {

    /** Writes buffered changes. Called before each run, and after a successful handler, where an exception fails the run. */
    void flush() throws SQLException;

    /** Writes buffered changes before rows are listed, if an entity's listener may publish. Does nothing by default. */
    default void flushBeforeListing() throws SQLException {}

    /** Discards buffered changes and cached entities. Called before and after each run. */
    void clear();

    /** Called inside all interceptors, to check that the session suits the handler. An exception fails the run. */
    default void beforeHandler() {}
}
