package io.tailrace.schema;

import io.tailrace.contract.record.Sha256;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One SQL file of the schema, and its row in {@code schema_version}.
 *
 * @param version two files may share one; {@link #REVISION} for a repeatable file
 * @param part the smallest scope that needs it
 * @param tables the tables that it creates, by their default names
 */
record Migration(Kind kind, int version, String description, Scope part, List<String> tables) {

    enum Kind {
        /** {@code V<version>__<description>.sql} adds tables, columns or indexes. It is applied once and never changed after a release. */
        VERSIONED,
        /** {@code R__<topic>.sql} defines functions, views and triggers. It is applied again when its checksum changes. */
        REPEATABLE
    }

    /** Rises with every change to a repeatable file. A build never replaces a file that was applied with a higher revision. */
    static final int REVISION = 14;

    private static final Migration INBOX = versioned(1, "inbox", Scope.INBOX, "delivery");

    static final Migration TABLES = versioned(1, "tables", Scope.ALL, "outbox", "internal_command", "source", "pause");

    static final Migration SCHEDULES =
            versioned(15, "schedules", Scope.ALL, "recurring_command", "recurring_occurrence");

    private static final Migration PERMITS = versioned(
            16,
            "permits",
            Scope.ALL,
            "limit_rule",
            "limit_executor",
            "limit_share",
            "limit_spent",
            "limit_backlog",
            "limit_woken");

    private static final Migration LEAN_TABLES = versioned(17, "lean_tables", Scope.ALL);

    private static final Migration DELETED_COMMANDS = versioned(18, "deleted_commands", Scope.ALL, "deleted_command");

    private static final Migration CANCEL_REQUESTS = versioned(20, "cancel_requests", Scope.ALL, "cancel_request");

    private static final Migration DEDUP_RESERVATIONS =
            versioned(22, "dedup_reservations", Scope.ALL, "dedup_reservation");

    private static final Migration SUBSCRIBER_SIGNAL =
            versioned(22, "subscriber_signal", Scope.ALL, "subscriber_signal");

    private static final Migration SECRET_PATHS = versioned(24, "secret_paths", Scope.ALL, "secret_path");

    private static final Migration PATTERNS =
            versioned(27, "subscription_patterns", Scope.ALL, "subscription_pattern", "subscription_wait");

    /** The repeatable files that an existing schema gets only with a later version. */
    private static final Map<String, Migration> INTRODUCED_BY = Map.ofEntries(
            Map.entry("R__schedules", SCHEDULES),
            Map.entry("R__schedule_runs", SCHEDULES),
            Map.entry("R__permits", PERMITS),
            Map.entry("R__parking", PERMITS),
            Map.entry("R__deletions", DELETED_COMMANDS),
            Map.entry("R__inbox_deletions", DELETED_COMMANDS),
            Map.entry("R__cancel_requests", CANCEL_REQUESTS),
            Map.entry("R__dedup_keys", DEDUP_RESERVATIONS),
            Map.entry("R__outcomes", DEDUP_RESERVATIONS),
            Map.entry("R__subscribers", SUBSCRIBER_SIGNAL),
            Map.entry("R__secrets", SECRET_PATHS),
            Map.entry("R__patterns", PATTERNS),
            Map.entry("R__triggers", LEAN_TABLES));

    /** In the order of application. After a change, run {@code ShapeFilesTest} with {@code -Dtailrace.shape.update}. */
    static final List<Migration> ALL = List.of(
            INBOX,
            repeatable("ids", Scope.ALL),
            TABLES,
            versioned(4, "holds", Scope.ALL),
            versioned(6, "external", Scope.ALL),
            versioned(7, "delivery_halts", Scope.INBOX),
            versioned(7, "command_halts", Scope.ALL),
            versioned(8, "held_events", Scope.ALL),
            versioned(11, "delivery_guard", Scope.INBOX),
            versioned(11, "command_guard", Scope.ALL),
            versioned(12, "reruns", Scope.INBOX),
            versioned(12, "limits", Scope.ALL, "dated_event"),
            versioned(13, "probe_order", Scope.ALL),
            versioned(14, "inbox_owner", Scope.INBOX, "inbox_owner"),
            versioned(14, "command_keys", Scope.ALL),
            versioned(14, "message_key", Scope.ALL, "message_key"),
            SCHEDULES,
            PERMITS,
            LEAN_TABLES,
            DELETED_COMMANDS,
            versioned(19, "limit_bounds", Scope.ALL),
            CANCEL_REQUESTS,
            versioned(20, "delivery_leases", Scope.ALL),
            versioned(21, "inbound", Scope.ALL, "inbound_position"),
            DEDUP_RESERVATIONS,
            versioned(22, "inbound_start", Scope.ALL, "inbound_start"),
            versioned(22, "erased_events", Scope.INBOX, "erased_event"),
            versioned(22, "inbound_records", Scope.ALL, "inbound_record"),
            versioned(22, "data_origin", Scope.ALL, "data_origin"),
            SUBSCRIBER_SIGNAL,
            versioned(22, "subscription_start", Scope.ALL, "subscription_start"),
            versioned(22, "run_log", Scope.ALL, "run_log"),
            versioned(23, "tenant_index", Scope.ALL),
            SECRET_PATHS,
            versioned(24, "scrubbed_rows", Scope.ALL, "waiting_scrub", "unmarked_scrubs"),
            versioned(24, "corrected_payloads", Scope.ALL, "corrected_payload"),
            versioned(25, "lease_index", Scope.ALL),
            versioned(25, "command_indexes", Scope.ALL),
            repeatable("inbox", Scope.INBOX),
            repeatable("delivery_claims", Scope.INBOX),
            repeatable("messages", Scope.ALL),
            repeatable("plans", Scope.ALL),
            repeatable("deletions", Scope.ALL),
            repeatable("cancel_requests", Scope.ALL),
            repeatable("outcomes", Scope.ALL),
            repeatable("command_claims", Scope.ALL),
            repeatable("external_claims", Scope.ALL),
            repeatable("dedup_keys", Scope.ALL),
            repeatable("commands", Scope.ALL),
            repeatable("permits", Scope.ALL),
            repeatable("parking", Scope.ALL),
            repeatable("pauses", Scope.ALL),
            repeatable("schedules", Scope.ALL),
            repeatable("schedule_runs", Scope.ALL),
            repeatable("emit", Scope.ALL),
            repeatable("secrets", Scope.ALL),
            repeatable("subscribers", Scope.ALL),
            repeatable("inserts", Scope.ALL),
            versioned(25, "outbox_checks", Scope.ALL),
            versioned(25, "command_checks", Scope.ALL),
            versioned(26, "replay_of_duplicates", Scope.ALL),
            PATTERNS,
            repeatable("patterns", Scope.ALL),
            repeatable("triggers", Scope.ALL),
            repeatable("inbox_deletions", Scope.ALL),
            // Must stay last, because parts take its function for the end of the migration.
            repeatable("version", Scope.ALL));

    /** {@code R__version.sql} has it in the name of its function. */
    static final int NEWEST_VERSION = ALL.stream()
            .filter(file -> file.kind() == Kind.VERSIONED)
            .mapToInt(Migration::version)
            .max()
            .orElseThrow();

    private static final Map<String, String> RELEASED_CHECKSUMS = SqlTemplate.readResource(
                    "released_checksums.properties")
            .lines()
            .filter(line -> !line.startsWith("#"))
            .map(line -> line.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));

    private static final Map<String, String> COMPUTED_CHECKSUMS = new ConcurrentHashMap<>();

    private static final Pattern FUNCTION = Pattern.compile("REPLACE FUNCTION \\$\\{schema}\\.(\\w+)");

    private static final String RECORD = """
            INSERT INTO ${schema}.schema_version (version, description, checksum) VALUES (%s, '%s', '%s')
                ON CONFLICT (version, description) DO UPDATE SET checksum = excluded.checksum, applied_at = excluded.applied_at;
            """;

    private static Migration versioned(int version, String description, Scope part, String... tables) {
        return new Migration(Kind.VERSIONED, version, description, part, List.of(tables));
    }

    private static Migration repeatable(String topic, Scope part) {
        return new Migration(Kind.REPEATABLE, REVISION, "R__" + topic, part, List.of());
    }

    static List<Migration> of(Scope scope) {
        return ALL.stream()
                .filter(migration -> scope.contains(migration.part()))
                .toList();
    }

    /** Whether the function with this signature is created only after a version that the schema still lacks. */
    static boolean isNewFunction(String signature, MigrationHistory history) {
        String name = SqlTemplate.literal(signature.substring(0, signature.indexOf('(')));
        return ALL.stream()
                .filter(file -> Optional.ofNullable(INTRODUCED_BY.get(file.description()))
                        .filter(history::needs)
                        .isPresent())
                .anyMatch(file -> file.functionNames().contains(name));
    }

    /** For a repeatable file, the version with which a schema first gets its functions. */
    Migration introducedBy() {
        return INTRODUCED_BY.getOrDefault(description, part == Scope.ALL ? TABLES : INBOX);
    }

    String label() {
        return name().replace("__", " ");
    }

    /** The statement that records the file as applied. */
    String recordSql(SqlTemplate template) {
        return template.fill(RECORD.formatted(version, description, checksum()));
    }

    /** The statements that apply and record it, for one transaction. */
    String sql(SqlTemplate template) {
        String statements = switch (kind) {
            case VERSIONED -> template.fill(text());
            case REPEATABLE ->
                template.with("definitions", template.fill(text()))
                        .with("functions", functionNames())
                        .with("first_function", part == Scope.ALL ? "new_id()" : "lock_key(text, uuid)")
                        .fillResource("repeatable.sql");
        };
        return "-- " + label() + "\n" + statements + "\n" + recordSql(template);
    }

    /** Computed before names are filled in, so it is the same in every database. */
    String checksum() {
        String released = RELEASED_CHECKSUMS.get(name());
        return released == null ? COMPUTED_CHECKSUMS.computeIfAbsent(name(), _ -> Sha256.hex(text())) : released;
    }

    String name() {
        return kind == Kind.REPEATABLE ? description : String.format(Locale.ROOT, "V%03d__%s", version, description);
    }

    String text() {
        return SqlTemplate.readResource(name() + ".sql");
    }

    private String functionNames() {
        return FUNCTION.matcher(text())
                .results()
                .map(match -> SqlTemplate.literal(match.group(1)))
                .distinct()
                .collect(Collectors.joining(", "));
    }
}
