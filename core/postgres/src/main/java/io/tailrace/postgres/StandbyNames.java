package io.tailrace.postgres;

import io.tailrace.contract.config.TailraceConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * Tells whether {@code synchronous_standby_names} matches the engine's stream. If it does, the engine advances its slot
 * only between two runs, and whoever waits for the slot has to allow for that.
 */
public final class StandbyNames {

    /** The shortest run of an engine that the setting matches: a minute by default. */
    public static final int HEARTBEATS_PER_ADVANCE = 12;

    /** The server truncates longer names. */
    private static final int MAX_NAME_LENGTH = 63;

    /** A name in double quotes, or any other word. Keywords and numbers cannot equal the stream's name. */
    private static final Pattern WORD = Pattern.compile("\"((?:[^\"]|\"\")*)\"|[^\\s,()\"]+");

    private StandbyNames() {}

    /** The {@code application_name} of a slot's stream. */
    public static String streamName(String slot) {
        String name = "tailrace-stream-" + slot;
        return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
    }

    /** Whether the server would count the slot's stream as a standby if it confirmed an LSN. */
    public static boolean includeEngine(Connection connection, String slot) throws SQLException {
        return matches(
                Sql.one(connection, "SELECT current_setting('synchronous_standby_names')", row -> row.getString(1)),
                slot);
    }

    public static boolean matches(String setting, String slot) {
        return WORD.matcher(setting)
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .anyMatch(name -> name.equals("*") || name.equalsIgnoreCase(streamName(slot)));
    }

    /**
     * Returns how long to wait for the slot to confirm a position. If the setting matches, that is two runs more than
     * the timeout, because the current run may end just before it reads the position. Zero stays zero.
     */
    public static Duration slotTimeout(Connection connection, TailraceConfig config, Duration timeout)
            throws SQLException {
        if (timeout.isZero() || !includeEngine(connection, config.slot())) {
            return timeout;
        }
        return timeout.plus(config.engine().heartbeatInterval().multipliedBy(2L * HEARTBEATS_PER_ADVANCE));
    }
}
