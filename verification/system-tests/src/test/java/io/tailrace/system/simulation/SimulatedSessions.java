package io.tailrace.system.simulation;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.schema.Ownership;
import java.sql.SQLException;

/**
 * The simulation's database sessions.
 *
 * @param worker used by executors, and by the application between their transactions
 * @param concurrent used by the application concurrently with an executor's transaction
 * @param locker holds row locks across steps
 * @param observer reads committed state
 * @param owner the owner of the tables
 * @param config for the verbs, with one limit
 */
record SimulatedSessions(
        SimulatedDatabase worker,
        SimulatedDatabase concurrent,
        SimulatedDatabase locker,
        SimulatedDatabase observer,
        Ownership owner,
        TailraceConfig config) {

    void clear() throws SQLException {
        worker.rollback();
        concurrent.rollback();
        locker.rollback();
        observer.clear();
    }
}
