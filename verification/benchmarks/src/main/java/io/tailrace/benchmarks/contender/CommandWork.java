package io.tailrace.benchmarks.contender;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * The handler logic that all contenders share: inserts one effect row with the time of the command's first start. A
 * command marked {@code failsFirst} fails its first run before it writes. Thread-safe.
 */
final class CommandWork {

    /** The name of all commands, tasks and jobs. */
    static final String NAME = "send-reminder";

    private static final byte[] FAILS_FIRST = "\"failsFirst\":true".getBytes(StandardCharsets.US_ASCII);

    private static final String INSERT_EFFECT = "INSERT INTO effect (number, key, began_micros) VALUES (?, ?, ?)";

    private final ConcurrentMap<Integer, Long> firstStartMicros = new ConcurrentHashMap<>();

    /** The planned failure of a command's first run. */
    static final class PlannedFailure extends RuntimeException {
        private static final long serialVersionUID = 1;

        private PlannedFailure() {
            // A stack trace would cost more than the rest of the run.
            super("the benchmark fails this command's first run on purpose", null, false, false);
        }
    }

    /** Runs a command. The caller controls the transaction. */
    void run(Connection connection, byte[] payload, String key) throws SQLException {
        int number = RowNumber.find(payload);
        long now = ResourceUsage.nowMicros();
        Long first = firstStartMicros.get(number);
        boolean fails = first == null && failsFirst(payload);
        if (fails) {
            firstStartMicros.put(number, now);
            throw new PlannedFailure();
        }
        try (PreparedStatement statement = connection.prepareStatement(INSERT_EFFECT)) {
            statement.setLong(1, number);
            statement.setString(2, key);
            statement.setLong(3, first == null ? now : first);
            statement.executeUpdate();
        }
    }

    private static boolean failsFirst(byte[] payload) {
        // The flag directly follows the row number, so only the start of the payload is searched.
        for (int i = 0; i < Math.min(48, payload.length - FAILS_FIRST.length); i++) {
            if (Arrays.equals(payload, i, i + FAILS_FIRST.length, FAILS_FIRST, 0, FAILS_FIRST.length)) {
                return true;
            }
        }
        return false;
    }
}
