package io.tailrace.system.compatibility;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * A test installation whose stored state can be saved to an archive and restored. The archive holds the broker's data
 * directory, the router's state directory, the contracts, the schema script of the recording release and the rows as
 * JSON. Not thread-safe.
 */
final class ArchivedInstallation implements AutoCloseable {

    static final String NAME = "shop";

    private static final Path SCHEMA = Path.of("schema.sql");
    private static final Path ROWS = Path.of("rows");
    private static final String BROKER = "kafka";
    /** Tables to save. The schema script fills the others. */
    private static final List<String> TABLES = List.of(
            "app.effect",
            "app.switch",
            "tailrace.outbox",
            // Before the commands, whose trigger would insert reservations of its own.
            "tailrace.dedup_reservation",
            "tailrace.internal_command",
            "tailrace.delivery",
            "tailrace.pause",
            "tailrace.inbox_owner",
            "tailrace.recurring_command",
            "tailrace.recurring_occurrence",
            "tailrace.limit_rule",
            "tailrace.limit_executor",
            "tailrace.limit_share",
            "tailrace.limit_spent",
            "tailrace.limit_backlog",
            "tailrace.limit_woken",
            "tailrace.deleted_command",
            "tailrace.erased_event",
            "tailrace.cancel_request",
            "tailrace.inbound_record",
            "tailrace.inbound_position",
            "tailrace.inbound_start",
            "tailrace.subscription_start",
            "tailrace.subscription_pattern",
            "tailrace.subscription_wait",
            "tailrace.run_log",
            "tailrace.secret_path",
            "tailrace.corrected_payload",
            "tailrace.waiting_scrub",
            "tailrace.unmarked_scrubs");

    private final Stack stack;
    private final Path directory;
    private final EmbeddedBroker broker;

    private ArchivedInstallation(Stack stack, Path directory) {
        this.stack = stack;
        this.directory = directory;
        // Keeps records and offsets from expiring, however old the archive is.
        this.broker = EmbeddedBroker.builder()
                .dataDirectory(directory.resolve(BROKER))
                .setting(
                        "log.initial.task.delay.ms",
                        Long.toString(Duration.ofDays(1).toMillis()))
                .setting("offsets.retention.minutes", Integer.toString(Integer.MAX_VALUE))
                .setting("group.min.session.timeout.ms", "1000")
                .start();
    }

    static ArchivedInstallation create(Stack stack, Path directory) {
        return new ArchivedInstallation(stack, directory);
    }

    /** Restores an archive, loading its rows into the test's database. */
    static ArchivedInstallation restore(InputStream file, Stack stack, Path directory)
            throws IOException, SQLException {
        unpack(file, directory);
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(Files.readString(directory.resolve(SCHEMA)));
            for (String table : TABLES) {
                Path rows = directory.resolve(ROWS).resolve(table + ".json");
                if (!Files.exists(rows)) {
                    // The table came with a later release.
                    continue;
                }
                try (PreparedStatement insert = connection.prepareStatement(
                        "INSERT INTO " + table + " OVERRIDING SYSTEM VALUE SELECT * FROM json_populate_recordset(NULL::"
                                + table + ", ?::json)")) {
                    insert.setString(1, Files.readString(rows));
                    insert.execute();
                }
            }
            // An archive has the application's tables as they were at its recording.
            statement.execute("ALTER TABLE app.effect ADD COLUMN IF NOT EXISTS channel text");
            statement.execute("SELECT setval(pg_get_serial_sequence('app.effect', 'seq'), max(seq)) FROM app.effect");
        }
        return new ArchivedInstallation(stack, directory);
    }

    /** Returns settings under which every waiting row keeps waiting until the test intervenes. */
    UnaryOperator<PipelineSettings> settings() {
        return settings -> settings.with("namespace", NAME)
                .with("source.name", NAME)
                .with("kafka.bootstrap-servers", broker.bootstrapServers())
                .with("router.state-directory", directory.resolve("state").toString())
                .with("executor.on-dead-letter", "halt-key")
                .with("executor.on-missing-handler", "wait")
                .with("executor.retry.max-attempts", "1000")
                .route("shop.*")
                .subscription(BillingHandler.BILLING, "shop.order")
                .with("subscriptions.billing.retry.max-attempts", "1")
                .with("subscriptions.billing.on-dead-letter", "halt-key")
                .sessionTimeout(Duration.ofSeconds(1));
    }

    String bootstrapServers() {
        return broker.bootstrapServers();
    }

    /** Writes the archive. All parts must be stopped first. */
    void save(TailraceConfig config, Path file) throws IOException, SQLException {
        broker.stop();
        Files.writeString(
                directory.resolve(SCHEMA),
                Schema.script(TableNames.DEFAULT, Scope.ALL, Ownership.of(config.namespace(), NAME))
                        + TestApplication.TABLES);
        Files.createDirectories(directory.resolve(ROWS));
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement()) {
            for (String table : TABLES) {
                try (ResultSet rows =
                        statement.executeQuery("SELECT coalesce(json_agg(t), '[]') FROM " + table + " t")) {
                    rows.next();
                    Files.writeString(directory.resolve(ROWS).resolve(table + ".json"), rows.getString(1));
                }
            }
        }
        pack(directory, file);
    }

    @Override
    public void close() {
        broker.close();
    }

    /** Gzips an uncompressed zip, because hundreds of small, similar files compress better together. */
    private static void pack(Path directory, Path file) throws IOException {
        Files.createDirectories(file.getParent());
        try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW);
                ZipOutputStream zip = new ZipOutputStream(new GZIPOutputStream(out), StandardCharsets.UTF_8);
                Stream<Path> files = Files.walk(directory)) {
            zip.setLevel(0);
            for (Path path :
                    files.filter(ArchivedInstallation::isWorthKeeping).sorted().toList()) {
                zip.putNextEntry(new ZipEntry(directory.relativize(path).toString()));
                Files.copy(path, zip);
                zip.closeEntry();
            }
        }
    }

    /** The broker removes a deleted topic's directories only later, and each has 20 MiB of empty indexes. */
    private static boolean isWorthKeeping(Path path) {
        return Files.isRegularFile(path) && !String.valueOf(path.getParent()).endsWith("-delete");
    }

    private static void unpack(InputStream file, Path directory) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(new GZIPInputStream(file), StandardCharsets.UTF_8)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                Files.createDirectories(target.getParent());
                Files.copy(zip, target);
            }
        }
    }
}
