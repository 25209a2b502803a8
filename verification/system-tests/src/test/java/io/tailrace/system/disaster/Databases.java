package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;

import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** A PostgreSQL primary that archives its WAL, its standby or restored copy, and the address that clients use. */
final class Databases implements AutoCloseable {

    static final String NAME = "shop";

    /** What pg_basebackup leaves out. The embedded server comes without that program. */
    private static final Set<String> EMPTY_IN_BACKUP = Set.of("pg_wal", "pg_replslot");

    private static final Set<String> NOT_IN_BACKUP = Set.of("postmaster.pid", "postmaster.opts", "server.log");

    final EmbeddedPostgres primary;

    private final Path directory;
    private final Supplier<EmbeddedPostgres.Builder> servers;
    private final TcpProxy address;
    private final TcpProxy replication;
    private final List<EmbeddedPostgres> copies = new ArrayList<>();

    Databases(Path directory, Supplier<EmbeddedPostgres.Builder> servers) throws IOException, SQLException {
        this.directory = directory;
        this.servers = servers;
        Files.createDirectory(directory.resolve("archive"));
        primary = servers.get()
                .dataDirectory(directory.resolve("primary"))
                .setting("archive_mode", "on")
                .start();
        primary.createDatabase(NAME);
        sql(primary)
                .execute(
                        "ALTER SYSTEM SET archive_command = 'cp %p " + directory.resolve("archive") + "/%f'",
                        "SELECT pg_reload_conf()");
        address = TcpProxy.to("127.0.0.1", primary.port());
        replication = TcpProxy.to("127.0.0.1", primary.port());
    }

    static SqlRunner sql(EmbeddedPostgres server) {
        return new SqlRunner(server.jdbcUrl(NAME));
    }

    /** The port that leads to the current primary. */
    int port() {
        return address.port();
    }

    void pointTo(EmbeddedPostgres server) {
        address.retarget(server.port());
        address.cutAll();
    }

    /** Starts an asynchronous standby. The primary has the physical slot {@code standby_1} for it. */
    EmbeddedPostgres startStandby(String settings) throws IOException, SQLException {
        sql(primary).execute("SELECT pg_create_physical_replication_slot('standby_1', true)");
        takeBaseBackup();
        return startFromBackup(
                "standby.signal",
                "primary_conninfo = 'host=127.0.0.1 port=%s user=postgres dbname=postgres'\n"
                                .formatted(replication.port())
                        + settings);
    }

    /** Lets the standby catch up, and then keeps all later commits from it. */
    void cutReplication(EmbeddedPostgres standby) throws SQLException {
        String lsn = sql(primary).texts("SELECT pg_current_wal_flush_lsn()").get(0);
        awaitUntil(
                "the standby has caught up",
                () -> sql(standby).number("SELECT (pg_last_wal_replay_lsn() >= '" + lsn + "')::int") == 1);
        replication.refuse();
    }

    /** Copies the running primary. */
    void takeBaseBackup() throws IOException, SQLException {
        Path backup = directory.resolve("backup");
        try (Connection connection = sql(primary).connect()) {
            SqlRunner.execute(connection, "SELECT pg_backup_start('test', true)");
            copy(primary.dataDirectory(), backup);
            List<String> label =
                    SqlRunner.list(connection, "SELECT labelfile FROM pg_backup_stop(false)", row -> row.getString(1));
            Files.writeString(backup.resolve("backup_label"), label.get(0));
        }
        Files.setPosixFilePermissions(backup, PosixFilePermissions.fromString("rwx------"));
    }

    /** Replaces the primary by the base backup, recovered up to a time. */
    EmbeddedPostgres restoreTo(String time) throws IOException, SQLException {
        String last =
                sql(primary).texts("SELECT pg_walfile_name(pg_switch_wal())").get(0);
        awaitUntil(
                "the WAL is archived",
                () -> sql(primary)
                                .number("SELECT count(*) FROM pg_stat_archiver WHERE last_archived_wal >= '" + last
                                        + "'")
                        == 1);
        primary.stopImmediate();

        EmbeddedPostgres restored = startFromBackup(
                "recovery.signal",
                "restore_command = 'cp " + directory.resolve("archive") + "/%f %p'\n" + "recovery_target_time = '"
                        + time + "'\nrecovery_target_action = promote\n");
        awaitUntil("the restore has ended", () -> sql(restored).number("SELECT pg_is_in_recovery()::int") == 0);
        pointTo(restored);
        return restored;
    }

    @Override
    public void close() {
        address.close();
        replication.close();
        copies.add(primary);
        for (EmbeddedPostgres server : copies) {
            server.stopImmediate();
            server.close();
        }
    }

    private EmbeddedPostgres startFromBackup(String signal, String settings) throws IOException {
        Path backup = directory.resolve("backup");
        Files.createFile(backup.resolve(signal));
        Files.writeString(backup.resolve("postgresql.auto.conf"), settings, StandardOpenOption.APPEND);
        EmbeddedPostgres server = servers.get().dataDirectory(backup).start();
        copies.add(server);
        return server;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.walkFileTree(from, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) throws IOException {
                Files.createDirectory(to.resolve(from.relativize(path)));
                return EMPTY_IN_BACKUP.contains(from.relativize(path).toString())
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) throws IOException {
                try {
                    if (!NOT_IN_BACKUP.contains(from.relativize(path).toString())) {
                        Files.copy(path, to.resolve(from.relativize(path)));
                    }
                    return FileVisitResult.CONTINUE;
                } catch (NoSuchFileException e) {
                    return visitFileFailed(path, e);
                }
            }

            // The server may delete a file meanwhile.
            @Override
            public FileVisitResult visitFileFailed(Path path, IOException error) throws IOException {
                return error instanceof NoSuchFileException
                        ? FileVisitResult.CONTINUE
                        : super.visitFileFailed(path, error);
            }
        });
    }
}
