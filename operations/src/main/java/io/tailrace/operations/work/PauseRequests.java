package io.tailrace.operations.work;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.IneffectiveSettings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeIds;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.WorkTable;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Turns what an operator has typed into the pauses of one channel, and says what these leave running. The verbs and the
 * console share it. Thread-safe.
 */
public final class PauseRequests {

    /** 32 MiB. No index covers names, so only the end of a larger table is searched for versions. */
    private static final int SEARCHED_PAGES = 4_096;

    private static final String PAGES = "SELECT pg_relation_size(?::regclass) / current_setting('block_size')::bigint";

    private static final String NAMES = """
            SELECT DISTINCT r.${name} FROM ${table} r
            WHERE r.ctid > '(${first_page},0)' AND ${channel r} = ? AND r.${name} LIKE ? ORDER BY 1""";

    /** Reads both tables if the tenant is absent, which only a mistyped request costs. */
    private static final String HAS_TENANT = """
            SELECT EXISTS (SELECT FROM ${commands} WHERE tenant_id = ?) OR EXISTS (SELECT FROM ${outbox} WHERE tenant_id = ?)""";

    /**
     * Reads the newest 50,000 rows whose ids are ordered by time, and as many with random ids, which nearly all sort after
     * tomorrow's. If there are more of those, any of them may be recent, so the value may be too.
     */
    private static final String MAY_BE_RECENT = """
            SELECT EXISTS (SELECT FROM (SELECT value FROM (%1$s) r WHERE id < ? ORDER BY id DESC LIMIT 50000) newest
                           WHERE value %2$s ?)
                OR (SELECT count(*) = 50000 OR count(*) FILTER (WHERE value %2$s ?) > 0
                    FROM (SELECT value FROM (%1$s) r WHERE id >= ? ORDER BY id LIMIT 50000) unordered)""";

    /** An event of {@code emit} has no outbox row, nor has a received one, and an inbox row has no tenant. */
    private static final String HAS_UNKNOWN_TENANTS = """
            SELECT EXISTS (SELECT FROM (
                    (SELECT event_id FROM ${inbox} WHERE subscription = ? AND event_id < ? ORDER BY 1 DESC LIMIT 5000)
                    UNION ALL
                    (SELECT event_id FROM ${inbox} WHERE subscription = ? AND event_id >= ? ORDER BY 1 LIMIT 5000)) d
                WHERE (SELECT 1 FROM ${outbox} o WHERE o.id = d.event_id LIMIT 1) IS NULL)""";

    private static final String QUERY_CANCELED = "57014";

    private static final String PAUSES = "SELECT name FROM ${schema.pause} WHERE subscription = ? AND kind = ?";

    private final TailraceConfig config;
    private final OperatorDatabase database;
    private final String channel;

    /**
     * @param config of one source
     * @param channel {@code commands} or a subscription, as it was typed
     */
    public PauseRequests(TailraceConfig config, String channel) {
        this.config = config;
        this.database = new OperatorDatabase(config.source());
        this.channel = channel;
    }

    /**
     * The result for one name.
     *
     * @param name of the pause, as it is stored
     * @param isChanged false if the name was paused already, or was not paused
     */
    public record Outcome(String channel, String name, boolean isChanged) {}

    /**
     * Checked names that are ready to be paused.
     *
     * @param warnings why the pause may have no effect
     */
    public record Checked(List<String> names, List<String> warnings) {}

    /**
     * Checks all names, so that a refusal comes before the first pause.
     *
     * @param typed names or patterns, each with an optional {@code @} and tenant
     * @throws IllegalArgumentException with a message for the operator
     */
    public Checked check(List<String> typed) {
        List<String> names = typed.stream().map(this::checkName).toList();
        List<String> warnings = new ArrayList<>();
        new KnownChannels(config).check(trimmedChannel()).ifPresent(warnings::add);
        names.forEach(name ->
                IneffectiveSettings.ofPause(config, trimmedChannel(), name).ifPresent(warnings::add));
        return new Checked(names, warnings);
    }

    private String checkName(String typed) {
        BreakerScope scope = withTrimmedName(typed);
        TypedText.impossibleName(scope.name(), isCommands() ? RowName::command : RowName::event)
                .or(() -> Optional.ofNullable(scope.tenant()).flatMap(this::objectionToTenant))
                .ifPresent(objection -> {
                    throw new IllegalArgumentException(objection);
                });
        return scope.text();
    }

    private Optional<String> objectionToTenant(String tenant) {
        Optional<String> objection = tenant.isEmpty() || tenant.contains("*")
                ? Optional.of(
                        "No row has the tenant '%s'. Give one tenant's exact id, or only the name for all tenants."
                                .formatted(SafeText.of(tenant)))
                : TypedText.objection(Optional.empty(), Optional.empty(), Optional.of(tenant));
        return objection.filter(_ -> !isFoundQuickly(tenant));
    }

    /** A pause is urgent, so a search that is cut short counts as having found nothing. */
    private boolean isFoundQuickly(String tenant) {
        String sql = NamedSql.of(config.source().tables()).fill(HAS_TENANT);
        return OperatorDatabase.forConsole(config.source()).call("looking for the tenant", connection -> {
            try {
                return Sql.isTrue(connection, sql, tenant, tenant);
            } catch (SQLException e) {
                if (!QUERY_CANCELED.equals(e.getSQLState())) {
                    throw e;
                }
                return false;
            }
        });
    }

    /** @param name one of {@link Checked#names} */
    public Outcome pause(String name, String by, String why) {
        return new Outcome(trimmedChannel(), name, admin(trimmedChannel()).pause(name, by, why));
    }

    /** Like {@link KnownChannels#check}, but accepts any channel that has a pause, however it came there. */
    public Optional<String> checkForResume() {
        boolean hasPause = PauseAdmin.pausedChannels(config.source(), database).stream()
                .anyMatch(TypedText.spellings(channel)::contains);
        return hasPause ? Optional.empty() : new KnownChannels(config).check(trimmedChannel());
    }

    /** Tries the exact text first, because SQL can pause any text. A tenant is never trimmed. */
    public Outcome resume(String typed) {
        String trimmed = withTrimmedName(typed).text();
        for (String spelling : TypedText.spellings(channel)) {
            for (String name : Stream.of(typed, trimmed).distinct().toList()) {
                if (admin(spelling).resume(name)) {
                    return new Outcome(spelling, name, true);
                }
            }
        }
        return new Outcome(trimmedChannel(), trimmed, false);
    }

    /**
     * Says that no recent row has the name or the tenant of a pause, which may then be misspelt. Says nothing where the
     * tables cannot tell. Never fails, because the pause is already in force.
     *
     * @param name one of {@link Checked#names}
     */
    public Optional<String> doubt(String name) {
        try {
            return OperatorDatabase.forConsole(config.source())
                    .read("looking for paused rows", connection -> doubt(connection, BreakerScope.parse(name)));
        } catch (OperationFailedException _) {
            return Optional.of("Tailrace could not check whether a recent row has %s.".formatted(SafeText.of(name)));
        }
    }

    private Optional<String> doubt(Connection connection, BreakerScope scope) throws SQLException {
        IndexPlans.force(connection);
        List<String> absent = new ArrayList<>();
        if (!scope.name().equals("*") && !mayBeRecentName(connection, new NamePattern(scope.name()).like())) {
            absent.add((scope.name().contains("*") ? "a name that matches " : "the name ") + SafeText.of(scope.name()));
        }
        String tenant = scope.tenant();
        if (tenant != null && !mayBeRecentTenant(connection, tenant)) {
            absent.add("the tenant '%s'".formatted(SafeText.of(tenant)));
        }
        return absent.isEmpty()
                ? Optional.empty()
                : Optional.of("No recent row%s has %s."
                        .formatted(isCommands() ? "" : " in the database", String.join(" or ", absent)));
    }

    /** An event of {@code emit} is only in the inbox, and one that the subscription has yet to get is only in the outbox. */
    private boolean mayBeRecentName(Connection connection, String like) throws SQLException {
        if (isCommands()) {
            return mayBeRecent(connection, "SELECT id, command_name AS value FROM ${commands}", "LIKE", like);
        }
        String inbox = "SELECT event_id AS id, event_name AS value FROM ${inbox} WHERE subscription = ?";
        UUID tomorrow = tomorrow(connection);
        String name = trimmedChannel();
        return isTrue(connection, MAY_BE_RECENT.formatted(inbox, "LIKE"), name, tomorrow, like, like, name, tomorrow)
                || mayBeRecent(connection, "SELECT id, event_name AS value FROM ${outbox}", "LIKE", like);
    }

    private boolean mayBeRecentTenant(Connection connection, String tenant) throws SQLException {
        UUID tomorrow = tomorrow(connection);
        return mayBeRecent(connection, "SELECT id, tenant_id AS value FROM ${commands}", "=", tenant)
                || mayBeRecent(connection, "SELECT id, tenant_id AS value FROM ${outbox}", "=", tenant)
                || (!isCommands()
                        && isTrue(
                                connection,
                                HAS_UNKNOWN_TENANTS,
                                trimmedChannel(),
                                tomorrow,
                                trimmedChannel(),
                                tomorrow));
    }

    private boolean mayBeRecent(Connection connection, String rows, String operator, String value) throws SQLException {
        UUID tomorrow = tomorrow(connection);
        return isTrue(connection, MAY_BE_RECENT.formatted(rows, operator), tomorrow, value, value, tomorrow);
    }

    private static UUID tomorrow(Connection connection) throws SQLException {
        return TimeIds.before(
                Sql.one(connection, "SELECT now() + interval '1 day'", row -> row.getObject(1, OffsetDateTime.class))
                        .toInstant());
    }

    private boolean isCommands() {
        return trimmedChannel().equals(Topics.COMMANDS);
    }

    private boolean isTrue(Connection connection, String query, Object... values) throws SQLException {
        return Sql.isTrue(connection, NamedSql.of(config.source().tables()).fill(query), values);
    }

    /**
     * Says which other versions of a paused name go on running. Never fails, because the pause is already in force.
     *
     * @param name one of {@link Checked#names}
     */
    public Optional<String> runningVersions(String name) {
        BreakerScope scope = BreakerScope.parse(name);
        String base = scope.name().replaceFirst("\\.v([1-9][0-9]*|\\*)$", "");
        if (base.endsWith("*")) {
            return Optional.empty();
        }
        Versions versions;
        try {
            versions = OperatorDatabase.forConsole(config.source())
                    .call("looking for versions", connection -> readVersions(connection, base, scope));
        } catch (OperationFailedException _) {
            versions = new Versions(List.of(), false);
        }
        return versions.describe(base);
    }

    /** @param isComplete false if the table was not searched whole */
    private record Versions(List<String> running, boolean isComplete) {

        Optional<String> describe(String base) {
            if (running.isEmpty()) {
                return isComplete
                        ? Optional.empty()
                        : Optional.of("If %s has other versions, they go on running until they are paused too."
                                .formatted(base));
            }
            return Optional.of("Each version has its own pause, so these go on running: %s%s."
                    .formatted(String.join(", ", running), isComplete ? "" : ", and any that only older rows have"));
        }
    }

    private Versions readVersions(Connection connection, String base, BreakerScope paused) throws SQLException {
        NamedSql sql = WorkTable.of(trimmedChannel()).sql(config.source().tables());
        long pages = Sql.one(connection, PAGES, row -> row.getLong(1), sql.fill("${table}"));
        List<String> pauses = Sql.list(
                connection, sql.fill(PAUSES), row -> row.getString(1), trimmedChannel(), PauseKind.PAUSED.text());
        NamePattern pattern = new NamePattern(base);
        List<String> names = Sql.list(
                connection,
                sql.with("first_page", Math.max(0, pages - SEARCHED_PAGES)).fill(NAMES),
                row -> row.getString(1),
                trimmedChannel(),
                pattern.like() + "%");
        return new Versions(
                names.stream()
                        .filter(name -> RowName.command(name)
                                .name()
                                .filter(valid -> pattern.matches(valid.unversioned()))
                                .isPresent())
                        .filter(name -> pauses.stream()
                                .noneMatch(pause -> BreakerScope.parse(pause).covers(name, paused.tenant())))
                        .toList(),
                pages <= SEARCHED_PAGES);
    }

    private static BreakerScope withTrimmedName(String typed) {
        BreakerScope scope = BreakerScope.parse(typed);
        return new BreakerScope(TypedText.trim(scope.name()), scope.tenant());
    }

    private String trimmedChannel() {
        return TypedText.trim(channel);
    }

    private PauseAdmin admin(String spelling) {
        return PauseAdmin.ofEvents(config.source(), spelling);
    }
}
