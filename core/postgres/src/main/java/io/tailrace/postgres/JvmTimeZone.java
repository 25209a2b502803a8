package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TimeZone;
import java.util.stream.Stream;

/**
 * Logs in although the server does not know the name of the JVM's time zone, such as {@code IST}, or {@code
 * Asia/Calcutta} on a system without the legacy zone files.
 *
 * <p>The driver sends that name with every login and has no option for another. So the JVM's default zone is replaced
 * by one with the same rules and a name that the server knows. That also serves Debezium, which connects by itself.
 * Thread-safe.
 */
final class JvmTimeZone {

    private static final String INVALID_PARAMETER_VALUE = "22023";

    /** PgBouncer's whole report if the server refuses any setting of the login. It only logs the server's error. */
    private static final String REFUSED_BEHIND_POOLER = "invalid server parameter";

    /** Opens a connection. */
    interface Login {
        Connection open() throws SQLException;
    }

    private JvmTimeZone() {}

    static Connection open(Login login) throws SQLException {
        try {
            return login.open();
        } catch (SQLException e) {
            if (!isRefusedZone(e)) {
                throw e;
            }
            return openWithAnotherName(login, e);
        }
    }

    private static synchronized Connection openWithAnotherName(Login login, SQLException refusal) throws SQLException {
        // Another thread may have replaced the zone meanwhile, so the current one is tried first.
        TimeZone original = TimeZone.getDefault();
        for (TimeZone candidate : candidates(original)) {
            TimeZone.setDefault(candidate);
            try {
                Connection connection = login.open();
                if (!candidate.hasSameRules(original)) {
                    warnOfFixedOffset(original, candidate);
                }
                return connection;
            } catch (SQLException e) {
                TimeZone.setDefault(original);
                if (!isRefusedZone(e)) {
                    throw e;
                }
            }
        }
        throw refusal;
    }

    /**
     * The zone itself, its other names, and last its current offset, which every server accepts. The offset cannot
     * replace a zone with daylight saving time, because all local times in the JVM would be wrong after the next change.
     */
    private static List<TimeZone> candidates(TimeZone zone) {
        List<TimeZone> candidates = new ArrayList<>(List.of(zone));
        Arrays.stream(TimeZone.getAvailableIDs(zone.getRawOffset()))
                .filter(name -> name.contains("/") && !name.equals(zone.getID()))
                .sorted(Comparator.naturalOrder())
                .map(TimeZone::getTimeZone)
                .filter(zone::hasSameRules)
                .forEach(candidates::add);
        if (!zone.observesDaylightTime()) {
            int offsetMillis = zone.getOffset(Clock.systemUTC().millis());
            candidates.add(TimeZone.getTimeZone(ZoneOffset.ofTotalSeconds(offsetMillis / 60_000 * 60)));
        }
        return candidates;
    }

    static boolean isRefusedZone(SQLException error) {
        return Stream.<Throwable>iterate(error, cause -> cause != null, Throwable::getCause)
                .anyMatch(cause -> cause instanceof SQLException sql && mayBeAboutZone(sql));
    }

    /** The server's message may be translated, but not the name of the setting. */
    private static boolean mayBeAboutZone(SQLException error) {
        String message = String.valueOf(error.getMessage());
        return message.contains(REFUSED_BEHIND_POOLER)
                || (INVALID_PARAMETER_VALUE.equals(error.getSQLState()) && message.contains("TimeZone"));
    }

    private static void warnOfFixedOffset(TimeZone original, TimeZone replacement) {
        System.getLogger(JvmTimeZone.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "PostgreSQL knows no name of the time zone %s, so this JVM now uses the fixed offset %s. Update the server's time zone data, or set -Duser.timezone"
                                .formatted(original.getID(), replacement.getID()));
    }
}
