package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Sha256;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.stream.Stream;

/** Installs the schema of a release from its own SQL files, with publication, slot and source row. */
public final class ReleasedSchema {
    private ReleasedSchema() {}

    /** @param version the schema version of one of the first three releases: 11, 13 or 17 */
    public static void install(Connection connection, int version, Ownership ownership) throws Exception {
        SqlTemplate template = SqlTemplate.of(TableNames.DEFAULT).with(ownership);
        if (version > 11) {
            SchemaJdbc.run(connection, InstallScript.wrapInTransaction(read(version == 13 ? "0.2.0" : "0.3.0", "ALL")));
        } else {
            SchemaJdbc.run(connection, "CREATE SCHEMA tailrace;" + template.fill(read("0.1.0", "schema_version")));
            for (String name : firstFiles()) {
                String text = read("0.1.0", name);
                SchemaJdbc.run(connection, template.fill(text));
                SchemaJdbc.run(
                        connection,
                        "INSERT INTO tailrace.schema_version VALUES (%s, '%s', now(), '%s')"
                                .formatted(name.substring(1, 4), name.substring(6), Sha256.hex(text)));
            }
        }
        for (String file : List.of("publication", "slot", "source")) {
            SchemaJdbc.run(connection, template.fill(read("0.1.0", file)));
        }
    }

    private static List<String> firstFiles() throws Exception {
        try (FileSystem archive = open("0.1.0");
                Stream<Path> files = Files.list(archive.getPath(""))) {
            return files.map(file -> file.toString().replace(".sql", ""))
                    .filter(name -> name.startsWith("V"))
                    .sorted()
                    .toList();
        }
    }

    private static String read(String release, String name) throws Exception {
        try (FileSystem files = open(release)) {
            return Files.readString(files.getPath(name + ".sql"));
        }
    }

    private static FileSystem open(String release) throws Exception {
        return FileSystems.newFileSystem(
                Path.of("../../core/outbox-client/src/test/resources/schema-" + release + ".zip"));
    }
}
