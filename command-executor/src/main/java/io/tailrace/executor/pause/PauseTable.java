package io.tailrace.executor.pause;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates the {@code pause} table, which lists the command and event names that must not run. An instance
 * serves one channel. Every method runs in the transaction of its connection. Immutable.
 */
public final class PauseTable {

    /** The mark of a name whose events are set aside. {@code mark_missing} explains the marks. */
    private static final UUID SET_ASIDE = new UUID(0, 0);

    private final String channel;
    private final String select;

    public PauseTable(TableNames names, String channel) {
        this.channel = channel;
        this.select = "SELECT * FROM " + TableNames.quoted(names.schema()) + ".";
    }

    /**
     * The pause of one name.
     *
     * @param probe the row that tests whether the circuit breaker can close; for a missing handler, the pause's mark
     * @param probeDue whether it is time for the next probe, or the timeout of a missing handler has passed
     */
    public record PauseEntry(PauseKind kind, @Nullable UUID probe, boolean probeDue) {

        /** Whether the name's events become dead letters at once, because they have waited in vain for a handler. */
        boolean isSetAside() {
            return kind == PauseKind.MISSING && SET_ASIDE.equals(probe);
        }
    }

    /**
     * The pause that applies to a row.
     *
     * @param hold the value for the row's column {@code hold}; the row is dispatched when that text is no longer paused
     */
    public record AppliedPause(String hold, PauseEntry entry) {}

    /** All paused names and {@link NamePattern patterns}. */
    public Map<String, PauseEntry> readAll(Connection connection) throws SQLException {
        return read(connection, "held_names(?)", channel);
    }

    /**
     * The pauses by operators and circuit breakers that apply to a row. An operator's comes first, because it must also
     * stop probes.
     *
     * @param scopes the pauses that the row's breakers would have, including its name; the result keeps their order
     */
    public List<AppliedPause> find(Connection connection, String name, @Nullable String tenant, List<String> scopes)
            throws SQLException {
        Map<String, PauseEntry> names = read(
                connection,
                "held_names(?) WHERE kind <> ? AND (name = ANY (?) OR strpos(name, '*') > 0)",
                channel,
                PauseKind.MISSING.text(),
                connection.createArrayOf("text", scopes.toArray()));
        List<AppliedPause> own = scopes.stream()
                .flatMap(scope -> applied(names, scope, scope).stream())
                .toList();
        // The functions for events know the pause of a whole subscription, so its rows keep their own names.
        boolean isSubscription = !channel.equals(Topics.COMMANDS);
        return own.stream()
                .filter(pause -> pause.entry().kind() == PauseKind.PAUSED)
                .findFirst()
                .or(() -> patternOf(names, name, tenant)
                        .flatMap(pattern -> applied(
                                names, pattern, isSubscription && pattern.equals(RoutePattern.ALL) ? name : pattern)))
                .map(first ->
                        Stream.concat(Stream.of(first), own.stream()).distinct().toList())
                .orElse(own);
    }

    private static Optional<AppliedPause> applied(Map<String, PauseEntry> names, String pause, String hold) {
        return Optional.ofNullable(names.get(pause)).map(entry -> new AppliedPause(hold, entry));
    }

    /** Whether one of these pauses applies to the rows of a name and tenant. */
    public boolean isPaused(Map<String, PauseEntry> names, String name, @Nullable String tenant) {
        return !names.isEmpty()
                && (names.containsKey(name)
                        || names.containsKey(new BreakerScope(name, tenant).text())
                        || isPausedByPattern(names, name, tenant));
    }

    /** Whether an operator has paused a pattern that matches the name, for all tenants or for this one. */
    public boolean isPausedByPattern(Map<String, PauseEntry> names, String name, @Nullable String tenant) {
        return patternOf(names, name, tenant).isPresent();
    }

    /** Only an operator's pause can be a pattern. An executor pauses the text of a row's name, whatever it contains. */
    private static Optional<String> patternOf(Map<String, PauseEntry> names, String name, @Nullable String tenant) {
        if (names.isEmpty()) {
            return Optional.empty();
        }
        return names.entrySet().stream()
                .filter(pause -> pause.getValue().kind() == PauseKind.PAUSED)
                .map(Map.Entry::getKey)
                .filter(text -> text.contains("*") && BreakerScope.parse(text).covers(name, tenant))
                .min(NamePattern.MOST_SPECIFIC_FIRST);
    }

    /**
     * Pauses a name. Returns false, and changes nothing, if it is already paused.
     *
     * @param note the reason, for operators
     * @param probeAfter the time until a circuit breaker's probe, or the timeout of a missing handler; else null
     */
    public boolean pause(Connection connection, String name, PauseKind kind, String note, @Nullable Duration probeAfter)
            throws SQLException {
        Long probeMillis = probeAfter == null ? null : probeAfter.toMillis();
        return Sql.isTrue(
                connection, select + "hold_name(?,?,?,'executor',?,?)", channel, name, kind.text(), note, probeMillis);
    }

    boolean isSetAside(Connection connection, String name) throws SQLException {
        return read(connection, "held_names(?) WHERE name = ?", channel, name).values().stream()
                .anyMatch(PauseEntry::isSetAside);
    }

    /** Sets the events of a name aside from now on. Returns false if its pause has changed since it was read. */
    boolean setAside(Connection connection, String name, PauseEntry seen, String note) throws SQLException {
        return mark(connection, name, seen, SET_ASIDE, note);
    }

    /** Makes all executors count the name's wait anew. */
    void prolongWait(Connection connection, String name, PauseEntry seen) throws SQLException {
        mark(connection, name, seen, UUID.randomUUID(), null);
    }

    private boolean mark(Connection connection, String name, PauseEntry seen, UUID mark, @Nullable String note)
            throws SQLException {
        return Sql.isTrue(
                connection, select + "mark_missing(?,?,?::uuid,?,?::text)", channel, name, seen.probe(), mark, note);
    }

    /** Resumes a name if its pause is of this kind. Returns whether it was. */
    public boolean resume(Connection connection, String name, PauseKind kind) throws SQLException {
        return Sql.isTrue(connection, select + "release_name(?,?,?)", channel, name, kind.text());
    }

    /**
     * Dispatches rows of resumed names, and returns their number. Events paused less than 2 s ago are left for a later
     * call, because their reply may be in flight.
     */
    public int dispatchResumed(Connection connection, int limit) throws SQLException {
        return Sql.one(connection, select + "wake_held(?,?)", row -> row.getInt(1), channel, limit);
    }

    /**
     * Dispatches one row as a circuit breaker's probe, if a probe is due. Rows that have never failed come first.
     * No other probe follows during the lease.
     */
    public Optional<UUID> probe(Connection connection, String name, Duration lease) throws SQLException {
        String sql = select + "probe_held(?,?,?) AS id WHERE id IS NOT NULL";
        return Sql.first(connection, sql, row -> row.getObject(1, UUID.class), channel, name, lease.toMillis());
    }

    /** Schedules the next probe after one has failed. */
    public void postponeProbe(Connection connection, String name, Duration after) throws SQLException {
        Sql.run(connection, select + "put_off_probe(?,?,?)", channel, name, after.toMillis());
    }

    private Map<String, PauseEntry> read(Connection connection, String from, Object... parameters) throws SQLException {
        return Sql.map(connection, select + from, String.class, PauseTable::readPause, parameters);
    }

    private static PauseEntry readPause(ResultSet row) throws SQLException {
        return new PauseEntry(
                PauseKind.of(row.getString("kind")), row.getObject("probe", UUID.class), row.getBoolean("probe_due"));
    }
}
