package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Sha256;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

@RealParts
class RepeatableFilesTest {

    /** A digest of the repeatable files for each revision. Add a line for a change; never edit a released one. */
    private static final List<String> REVISIONS = List.of(
            "2e4c288d7781",
            "209f4aa11461",
            "a2f7dd29bc6f",
            "e224bf0f4451",
            "3234c25e6291",
            "706848ff30a1",
            "ebda943db86a",
            "e4f08848f03b",
            "0162ceeb3f9b",
            "61853cbff7a1",
            "ef554b236413",
            "b9592125f4ec",
            "193695f03e7a",
            "8701259e5bc8");

    @Test
    void changedFileRequiresNewRevision() {
        String checksums = files(Migration.Kind.REPEATABLE).stream()
                .map(Migration::checksum)
                .collect(Collectors.joining());
        assertThat(REVISIONS)
                .as("a repeatable file changed: add its digest here and raise Migration.REVISION")
                .endsWith(Sha256.hex(checksums).substring(0, 12))
                .hasSize(Migration.REVISION);
    }

    @Test
    void functionWithTheVersionComesLast() {
        assertThat(Migration.ALL.getLast().name()).isEqualTo("R__version");
        assertThat(Migration.ALL.getLast().text()).contains(".schema_" + Migration.NEWEST_VERSION + "()");
    }

    /** Only the files that replace constraints must create the trigger for them, in the same transaction. */
    @Test
    void versionedFilesDefineNoFunctionViewOrTrigger() {
        assertThat(files(Migration.Kind.VERSIONED))
                .allSatisfy(file -> assertThat(file.text())
                        .doesNotContainPattern("(CREATE|REPLACE) (FUNCTION|VIEW|TRIGGER(?! tailrace_check ))"));
    }

    @Test
    void reappliesChangedFilesDuringWritesUnlessNewerBuildAppliedThem(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        stack.execute(
                "ALTER FUNCTION tailrace.cancel_command COST 7; ALTER FUNCTION tailrace.emit COST 7",
                "UPDATE tailrace.schema_version SET checksum = 'older' WHERE starts_with(description, 'R__')",
                "INSERT INTO tailrace.schema_version VALUES (9999, 'R__emit', now(), 'newer')");
        try (Connection writer = stack.connect();
                Connection connection = stack.connect()) {
            writer.setAutoCommit(false);
            SchemaJdbc.run(
                    writer,
                    "SET search_path = tailrace; LOCK outbox, dated_event, internal_command, delivery, pause IN ROW EXCLUSIVE MODE");
            Migrator migrator = new Migrator(
                    connection, TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack), 1, _ -> {});

            assertThat(migrator.migrate(Grants.NONE).done())
                    .hasSize(files(Migration.Kind.REPEATABLE).size() - 1);
            assertThat(SchemaTestDatabase.rows(connection, "SELECT proname FROM pg_proc WHERE procost = 7"))
                    .containsExactly("emit");
        }
        assertThat(SchemaTestDatabase.migrate(stack).changed()).isFalse();
    }

    @Test
    void doesNotReplaceApplicationFunction(Stack stack) throws Exception {
        stack.execute(
                "CREATE SCHEMA tailrace; CREATE FUNCTION tailrace.new_id() RETURNS uuid RETURN gen_random_uuid()");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack)).hasMessageContaining("did not create: new_id()");
        String script = Schema.script(TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack));
        assertThatThrownBy(() -> SchemaTestDatabase.runScript(stack, script))
                .hasMessageContainingAll("new_id", "already exists");
    }

    private static List<Migration> files(Migration.Kind kind) {
        return Migration.ALL.stream().filter(file -> file.kind() == kind).toList();
    }
}
