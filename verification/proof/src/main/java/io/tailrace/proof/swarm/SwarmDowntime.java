package io.tailrace.proof.swarm;

import java.sql.SQLException;

/** A change for which all parts stop in the middle of a round. The swarm stops and starts its executors itself. */
public interface SwarmDowntime {

    /** Stops the engine and the router. */
    void stopParts() throws SQLException;

    /** Makes the change, and starts the engine and the router. */
    void changeAndStartParts() throws SQLException;
}
