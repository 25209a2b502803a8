package io.tailrace.cli.verbs.db;

import io.tailrace.cli.movein.MovedTableAdmin;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.SingleSourceOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.moved.MovedTableCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code db attach} and {@code db retire} verbs, for tables that were taken over from Debezium. */
public final class MovedTableVerbs {

    private MovedTableVerbs() {}

    /** Returns the problems of a source's moved tables, for the verbs that check. */
    public static List<String> problems(SourceConfig source) throws SQLException {
        try (Connection connection =
                Sessions.of(source, SessionPurpose.OPERATOR).open()) {
            return MovedTableCheck.problems(connection, source.tables());
        }
    }

    abstract static class TableVerb extends Verb {

        @Mixin
        private final SingleSourceOption config = new SingleSourceOption();

        @Parameters(paramLabel = "<table>", description = "The table's name, as in SQL.")
        String table = "";

        abstract List<String> run(MovedTableAdmin admin) throws SQLException;

        @Override
        public final Integer call() throws SQLException {
            SourceConfig source = config.readAndProbe(ServerProbe.POSTGRES).source();
            try (Connection connection =
                    Sessions.of(source, SessionPurpose.SCHEMA).open()) {
                run(new MovedTableAdmin(connection, source.tables())).forEach(out()::println);
            }
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "attach",
            description = {
                "Publish a table from `db move-in` again, after its trigger, name or column types have changed.",
                "Rows that were inserted without the trigger are not published."
            },
            footer = "  tailrace db attach public.outbox")
    static final class AttachVerb extends TableVerb {

        @Option(
                names = "--replaces",
                paramLabel = "<table>",
                description = "The `db move-in` table that this table replaces. Its options are carried over.")
        private @Nullable String replaces;

        @Override
        List<String> run(MovedTableAdmin admin) throws SQLException {
            return admin.attach(table, replaces);
        }
    }

    @Command(
            name = "retire",
            description = "Stop publishing and checking a table from `db move-in`. The table and its rows stay.",
            footer = "  tailrace db retire public.outbox")
    static final class RetireVerb extends TableVerb {

        @Override
        List<String> run(MovedTableAdmin admin) throws SQLException {
            return List.of(admin.retire(table));
        }
    }
}
