package io.tailrace.cli.verbs.db;

import io.tailrace.cli.movein.MovedTableAdmin;
import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.SingleSourceOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.schema.Difference;
import io.tailrace.schema.Grants;
import io.tailrace.schema.MigrationReport;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.schema.SecretTable;
import io.tailrace.schema.Source;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code db} verbs, which install and check the tables, functions, publication and replication slot. */
@Command(
        name = "db",
        description = "Install and check tables, functions, publication and replication slot.",
        subcommands = {
            DbVerbs.MigrateVerb.class,
            DbVerbs.ScriptVerb.class,
            DbVerbs.CheckVerb.class,
            MoveInVerb.class,
            MovedTableVerbs.AttachVerb.class,
            MovedTableVerbs.RetireVerb.class
        })
public final class DbVerbs extends Verb.Group {

    @Command(
            name = "migrate",
            description = {
                "Install or upgrade tables, functions, publication, slot, owner and grants, in this order.",
                "Skips completed steps, and refuses tables with an unexpected definition."
            },
            footer = {
                "  tailrace db migrate --config tailrace.yml --grant-to shop_app",
                "  tailrace db script | less                    the same as SQL to review"
            })
    static final class MigrateVerb extends Verb {

        @Mixin
        private final MultiSourceOption config = new MultiSourceOption();

        @Mixin
        private final InstallOptions schema = new InstallOptions();

        @Mixin
        private final SchemaSteps steps = new SchemaSteps();

        @Option(
                names = "--adopt-copy",
                description =
                        "Make a copy of another database, such as a dump restored to staging, independent of the original. "
                                + "Cancels its unfinished rows, deletes its events and stops its schedules.")
        private boolean adoptCopy;

        @Override
        public Integer call() throws SQLException {
            steps.requireWithin(schema.scope());
            schema.validate();
            if (adoptCopy && !schema.isCaptured()) {
                throw new UsageError("--adopt-copy is not needed with --only, which gives the database no owner");
            }
            TailraceConfig loadedConfig = adoptCopy
                    ? config.readAndProbe(ServerProbe.POSTGRES_LOGIN, ServerProbe.KAFKA)
                    : config.readAndProbe(ServerProbe.POSTGRES_LOGIN);
            PrintWriter out = out();
            int exitCode = ExitCodes.OK;
            for (TailraceConfig singleSource : loadedConfig.eachSource()) {
                String prefix = loadedConfig.sources().size() == 1
                        ? ""
                        : singleSource.source().name() + ": ";
                try {
                    exitCode = Math.max(exitCode, migrate(singleSource, prefix, out));
                } catch (StartRefused e) {
                    if (prefix.isEmpty()) {
                        throw e;
                    }
                    // The databases are independent, so continue with the next one.
                    err().println(ProgramName.inMessage("Refused: " + prefix + e.getMessage()));
                    exitCode = ExitCodes.REFUSED;
                }
            }
            return exitCode;
        }

        private int migrate(TailraceConfig singleSource, String prefix, PrintWriter out) throws SQLException {
            PrintWriter err = err();
            boolean started;
            try (Connection connection =
                    Sessions.of(singleSource.source(), SessionPurpose.SCHEMA).open()) {
                MigrationFootprint before = MigrationFootprint.read(connection, singleSource);
                try {
                    install(connection, before, prefix, out);
                } catch (SQLException | RuntimeException e) {
                    before.leftBehind().ifPresent(line -> err.println(prefix + line));
                    throw e;
                }
                started = schema.isCaptured()
                        && Schema.source(connection, singleSource.source().tables())
                                .filter(Source::started)
                                .isPresent();
            }
            if (!started) {
                return ExitCodes.OK; // No position is stored yet to compare with the slot.
            }
            List<String> refusals = engineRefusals(config, singleSource, err);
            refusals.forEach(
                    refusal -> err.println(prefix + "The schema is up to date, but the engine would refuse to start: "
                            + ProgramName.inMessage(refusal)));
            return refusals.isEmpty() ? ExitCodes.OK : ExitCodes.FAILED;
        }

        private void install(Connection connection, MigrationFootprint before, String prefix, PrintWriter out)
                throws SQLException {
            TailraceConfig singleSource = before.config();
            PrintWriter err = err();
            boolean oneOfAll =
                    !prefix.isEmpty() && config.sourceFilter(singleSource).isEmpty();
            steps.requireAnswer(connection, singleSource.source(), schema.scope(), oneOfAll);
            int recordLimit = schema.isCaptured() ? recordLimit(singleSource) : 0;
            if (adoptCopy) {
                // The migration checks them too, but only after the adoption has cancelled rows and created a slot.
                schema.grants().requireRoles(connection);
            }
            Ownership ownership =
                    Ownership.of(singleSource.namespace(), singleSource.source().name());
            List<String> adopted = adoptCopy
                    ? new AdoptCopyStep(singleSource, ownership, line -> err.println(prefix + line)).run(connection)
                    : List.of();
            adopted.forEach(line -> out.println(prefix + line));
            TableNames tables = singleSource.source().tables();
            Consumer<String> progress = line -> err.println(prefix + line);
            MigrationReport report = schema.hasOnlyTables()
                    ? Schema.migrateTables(connection, tables, ownership, schema.grants(), progress)
                    : Schema.migrate(connection, tables, schema.scope(), ownership, schema.grants(), progress);
            if (schema.isCaptured()) {
                Schema.presetRecordLimit(connection, singleSource.source().tables(), recordLimit);
            }
            if (schema.scope() == Scope.ALL) {
                var _ = new SecretTable(tables)
                        .declare(connection, singleSource.redact().declared());
            }
            before.shorten(report.done()).forEach(line -> out.println(prefix + line));
            before.unlimitedSlot(connection).ifPresent(note -> err.println("note: " + prefix + note));
            boolean partitioned = schema.partitionsOutbox()
                    && Schema.partitionOutbox(connection, singleSource.source().tables(), ownership);
            if (partitioned) {
                out.println(prefix + "made the outbox a partitioned table, by occurred_at, with a DEFAULT partition");
            }
            List<String> stepped = steps.run(connection, tables, progress);
            stepped.forEach(line -> out.println(prefix + line));
            if (!report.changed() && !partitioned && stepped.isEmpty() && adopted.isEmpty()) {
                out.println(prefix + "the database is up to date");
            }
            report.notes().forEach(note -> err.println("note: " + prefix + note));
            if (schema.scope() == Scope.ALL) {
                SchemaSteps.notices(connection, singleSource.source().tables())
                        .forEach(note -> err.println("note: " + prefix + note));
            }
        }
    }

    @Command(
            name = "script",
            description = {
                "Print the SQL that `db migrate` runs on an empty database, for psql. Opens no connections.",
                "With --only tables, prints a single statement for your own migration tool, and needs no"
                        + " configuration. That statement also upgrades existing tables."
            },
            footer = {
                "  tailrace db script --only tables > tailrace.sql",
                "  tailrace db script --only inbox > inbox.sql"
            })
    static final class ScriptVerb extends Verb {

        @Mixin
        private final SingleSourceOption config = new SingleSourceOption();

        @Mixin
        private final InstallOptions schema = new InstallOptions();

        @Override
        public Integer call() {
            schema.validate();
            PrintWriter out = out();
            if (schema.hasOnlyTables()) {
                TableNames tables = config.isAbsent()
                        ? TableNames.DEFAULT
                        : config.read().source().tables();
                out.print(Schema.tablesScript(tables, schema.grants()));
                return ExitCodes.OK;
            }
            TailraceConfig loadedConfig = config.read();
            Ownership ownership =
                    Ownership.of(loadedConfig.namespace(), loadedConfig.source().name());
            out.print(Schema.script(loadedConfig.source().tables(), schema.scope(), ownership, schema.grants()));
            if (schema.scope() == Scope.ALL) {
                out.print(Schema.recordLimitScript(loadedConfig.source().tables(), recordLimit(loadedConfig)));
            }
            if (schema.partitionsOutbox()) {
                out.print(Schema.partitionScript(loadedConfig.source().tables(), ownership));
            }
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "check",
            description = {
                "Report differences from the expected schema, and problems that would prevent an engine start.",
                "Changes nothing."
            })
    static final class CheckVerb extends Verb.OnOneSource {

        @Mixin
        private final SchemaOptions schema = new SchemaOptions();

        @Override
        public Integer call() throws SQLException {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES_LOGIN);
            List<Difference> differences;
            List<String> movedTables = List.of();
            try (Connection connection =
                    Sessions.of(loadedConfig.source(), SessionPurpose.SCHEMA).open()) {
                differences = schema.hasOnlyTables()
                        ? Schema.tableDifferences(
                                connection, loadedConfig.source().tables())
                        : Schema.differences(connection, loadedConfig.source().tables(), schema.scope());
                if (differences.isEmpty() && schema.isCaptured()) {
                    Schema.notices(connection, loadedConfig.source().tables())
                            .forEach(notice -> err().println("Notice: " + notice));
                    SchemaSteps.notices(connection, loadedConfig.source().tables())
                            .forEach(notice -> err().println("Notice: " + notice));
                }
                if (differences.isEmpty()) {
                    differences = new GrantCheck(
                                    connection, loadedConfig.source().tables(), schema.scope(), schema.onlyOption())
                            .missing(schema.grants());
                }
                if (schema.isCaptured()) {
                    movedTables = MovedTableCheck.problems(
                            connection, loadedConfig.source().tables());
                    new MovedTableAdmin(connection, loadedConfig.source().tables())
                            .leftovers()
                            .forEach(notice -> err().println("Notice: " + notice));
                }
            }
            List<OutputRow> rows =
                    new ArrayList<>(differences.stream().map(CheckVerb::row).toList());
            movedTables.forEach(problem -> rows.add(new OutputRow()
                    .with("where", "moved table")
                    .with("what", "trigger")
                    .with("expected", "as attached")
                    .with("actual", "changed")
                    .with("fix", problem)));
            if (schema.isCaptured()) {
                engineRefusals(config, loadedConfig, err())
                        .forEach(refusal -> rows.add(new OutputRow()
                                .with("where", "engine")
                                .with("what", "start")
                                .with("expected", "possible")
                                .with("actual", "refused")
                                .with("fix", refusal)));
            }
            output.printList(rows, "the database matches this release");
            return rows.isEmpty() ? ExitCodes.OK : ExitCodes.FAILED;
        }

        private static OutputRow row(Difference difference) {
            return new OutputRow()
                    .with("where", difference.where())
                    .with("what", difference.what())
                    .with("expected", difference.expected())
                    .with("actual", difference.actual())
                    .with("fix", difference.fix());
        }
    }

    /** Options that select the part of the schema and the roles to grant access to. */
    static class SchemaOptions {

        enum SchemaPart {
            TABLES,
            INBOX
        }

        @Option(
                names = "--only",
                paramLabel = "<part>",
                description = "Leave out the publication and the replication slot. `tables` covers all tables"
                        + " and functions, which is enough for tests. `inbox` covers only the objects that a"
                        + " consumer's own database needs.")
        private @Nullable SchemaPart only;

        @Option(
                names = "--grant-to",
                paramLabel = "<role>",
                description =
                        "Application roles, comma-separated. They may insert rows, call functions and use the inbox, but not read the tables.")
        private String roles = "";

        @Option(
                names = "--grant-insert-to",
                paramLabel = "<role>",
                description = {
                    "Roles that only insert rows, comma-separated. Like --grant-to, but without the inbox,",
                    "in which a role could mark events as handled under any name that is not reserved."
                })
        private String writers = "";

        Scope scope() {
            return only == SchemaPart.INBOX ? Scope.INBOX : Scope.ALL;
        }

        boolean hasOnlyTables() {
            return only == SchemaPart.TABLES;
        }

        boolean isCaptured() {
            return only == null;
        }

        /** The option as it was given, with a space before it; empty without one. */
        String onlyOption() {
            return only == null ? "" : " --only " + only.name().toLowerCase(Locale.ROOT);
        }

        Grants grants() {
            return new Grants(ConfigOption.splitList(roles), ConfigOption.splitList(writers));
        }
    }

    /** The options of the verbs that install the schema. */
    static final class InstallOptions extends SchemaOptions {

        @Option(
                names = "--partition-outbox",
                description = "Partition the outbox by occurred_at, with a DEFAULT partition.")
        private boolean partitionOutbox;

        void validate() {
            if (partitionOutbox && hasOnlyTables()) {
                throw new UsageError("--partition-outbox needs the publication, so run it without --only tables");
            }
        }

        boolean partitionsOutbox() {
            return partitionOutbox && scope() == Scope.ALL;
        }
    }

    /**
     * Returns the reasons why an engine would not start. Prints a note if checks are skipped because Kafka is
     * unreachable or the connection uses a pooler.
     */
    private static List<String> engineRefusals(ConfigOption configOption, TailraceConfig config, PrintWriter err)
            throws SQLException {
        Optional<String> kafkaProblem = configOption.probe(ServerProbe.KAFKA, config);
        EngineOperations engine = new EngineOperations(kafkaProblem.isEmpty() ? TopicDefaults.fitted(config) : config);
        kafkaProblem.ifPresent(
                reason -> err.println("note: the slot is not compared with the position in Kafka: " + reason));
        try {
            return kafkaProblem.isPresent() ? engine.refusalsWithoutPosition() : engine.refusalsWithoutDecoding();
        } catch (ConnectFailure failure) {
            if (!failure.isPooler()) {
                throw failure;
            }
            err.println("note: could not check whether the engine can start: " + failure.getMessage());
            return List.of();
        }
    }

    private static int recordLimit(TailraceConfig config) {
        return RawProducer.maxRecordBytes(config.kafka(), config.topics().maxMessageBytes());
    }
}
