package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the {@code shape_*.tsv} files match the migrated schema. {@code -Dtailrace.shape.update} regenerates them. */
@RealParts
class ShapeFilesTest {

    @ParameterizedTest
    @EnumSource
    void shapeFileMatchesMigratedSchema(Scope scope, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            SchemaTestDatabase.install(connection, scope);
            String actual = toTsv(SchemaShape.read(connection, TableNames.DEFAULT));
            if (System.getProperty("tailrace.shape.update") != null) {
                Files.writeString(
                        Path.of("src/main/resources/io/tailrace/schema", SchemaShape.resourceName(scope)), actual);
            }
            assertThat(actual)
                    .as("after adding a migration, run this test with -Dtailrace.shape.update and review the diff")
                    .isEqualTo(SqlTemplate.readResource(SchemaShape.resourceName(scope)));
        }
    }

    /** Formats the definitions as the file that {@link SchemaShape#expected} reads. */
    private static String toTsv(SchemaShape shape) {
        StringBuilder file = new StringBuilder();
        shape.definitions()
                .forEach((element, definition) -> file.append(
                        String.join("\t", element.relation(), element.kind(), element.name(), definition) + "\n"));
        return file.toString();
    }
}
