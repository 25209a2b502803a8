package io.tailrace.proof.swarm;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.child.SwarmMain;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A command or an event as the application means it. */
record SwarmRow(UUID id, String name, String key, @Nullable String tenant, SwarmMain.Script script) {

    private static final String INSERT_COMMAND = """
            INSERT INTO tailrace.internal_command (id, command_name, ordering_key, tenant_id, payload, run_at, headers)
            VALUES (?, ?, ?, ?, ?::json, now() + ? * interval '1 ms', '{"tailrace.on-dead": "%s"}')""".formatted(SwarmMain.ON_DEAD);

    private static final String INSERT_EVENT =
            "INSERT INTO tailrace.outbox (id, event_name, ordering_key, tenant_id, payload) VALUES (?, ?, ?, ?, ?::json)";

    void insertCommand(Connection connection, int delayMs) throws SQLException {
        SqlRunner.execute(connection, INSERT_COMMAND, id, name, key, tenant, script.toJson(), delayMs);
    }

    void insertEvent(Connection connection) throws SQLException {
        SqlRunner.execute(connection, INSERT_EVENT, id, name, key, tenant, script.toJson());
    }
}
