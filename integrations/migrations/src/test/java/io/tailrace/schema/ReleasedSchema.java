package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Sha256;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;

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
            for (Migration file : Migration.ALL) {
                if (file.kind() != Migration.Kind.REPEATABLE && file.version() <= version) {
                    String text = read("0.1.0", file.name());
                    SchemaJdbc.run(connection, template.fill(text));
                    SchemaJdbc.run(
                            connection,
                            "INSERT INTO tailrace.schema_version VALUES (%s, '%s', now(), '%s')"
                                    .formatted(file.version(), file.description(), Sha256.hex(text)));
                }
            }
        }
        for (String file : List.of("publication", "slot", "source")) {
            SchemaJdbc.run(connection, template.fill(read("0.1.0", file)));
        }
    }

    private static String read(String release, String name) throws Exception {
        Path archive = Path.of("../../core/outbox-client/src/test/resources/schema-" + release + ".zip");
        try (FileSystem files = FileSystems.newFileSystem(archive)) {
            return Files.readString(files.getPath(name + ".sql"));
        }
    }
}
