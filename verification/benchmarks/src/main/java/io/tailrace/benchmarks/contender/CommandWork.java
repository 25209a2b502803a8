package io.tailrace.benchmarks.contender;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** The handler logic that the contenders without Spring share: inserts one effect row with the time of its start. */
public final class CommandWork {

    /** The name of the commands and tasks that get a transaction each. */
    public static final String NAME = "send-reminder";

    /** The name of the commands that share transactions. */
    public static final String SHARED_NAME = "send-reminder-shared";

    /** The name of the commands that go to a webhook instead of this handler. */
    public static final String WEBHOOK_NAME = "notify-partner";

    private static final String INSERT_EFFECT = "INSERT INTO effect (number, key, began_micros) VALUES (?, ?, ?)";

    private CommandWork() {}

    /** Runs a command. The caller controls the transaction. */
    public static void run(Connection connection, byte[] payload, String key) throws SQLException {
        long now = ResourceUsage.nowMicros();
        try (PreparedStatement statement = connection.prepareStatement(INSERT_EFFECT)) {
            statement.setLong(1, RowNumber.find(payload));
            statement.setString(2, key);
            statement.setLong(3, now);
            statement.executeUpdate();
        }
    }
}
