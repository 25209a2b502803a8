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
            Database.install(connection, scope);
            String made = Shape.read(connection, TableNames.DEFAULT).print();
            if (System.getProperty("tailrace.shape.update") != null) {
                Files.writeString(Path.of("src/main/resources/io/tailrace/schema", Shape.fileOf(scope)), made);
            }
            assertThat(made)
                    .as("after adding a migration, run this test with -Dtailrace.shape.update and review the diff")
                    .isEqualTo(Template.resource(Shape.fileOf(scope)));
        }
    }
}
