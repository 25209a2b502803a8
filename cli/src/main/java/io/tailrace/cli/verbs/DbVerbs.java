package io.tailrace.cli.verbs;

import io.tailrace.cli.config.ConfigOption;
import io.tailrace.cli.config.OneSourceOption;
import io.tailrace.cli.config.Server;
import io.tailrace.cli.config.SomeSourcesOption;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.schema.Difference;
import io.tailrace.schema.Grants;
import io.tailrace.schema.MigrationReport;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.schema.Source;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code db} verbs, which install and check the tables, functions, publication and replication slot. */
@Command(
        name = "db",
        description = "Install and check tables, functions, publication and slot.",
        subcommands = {DbVerbs.MigrateVerb.class, DbVerbs.ScriptVerb.class, DbVerbs.CheckVerb.class})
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
        private final SomeSourcesOption config = new SomeSourcesOption();

        @Mixin
        private final InstallOptions schema = new InstallOptions();

        @Override
        public Integer call() throws SQLException {
            TailraceConfig read = config.readReaching(Server.POSTGRES);
            PrintWriter out = out();
            int exit = Exit.DONE;
            for (TailraceConfig one : read.eachSource()) {
                String prefix = read.sources().size() == 1 ? "" : one.source().name() + ": ";
                try {
                    exit = Math.max(exit, migrate(one, prefix, out));
                } catch (StartRefused refused) {
                    if (prefix.isEmpty()) {
                        throw refused;
                    }
                    // The databases are independent, so continue with the next one.
                    err().println("Refused: " + prefix + refused.getMessage());
                    exit = Exit.REFUSED;
                }
            }
            return exit;
        }

        private int migrate(TailraceConfig one, String prefix, PrintWriter out) throws SQLException {
            PrintWriter err = err();
            boolean started;
            try (Connection connection =
                    Sessions.of(one.source(), Purpose.SCHEMA).open()) {
                Ownership ownership = Ownership.of(one.namespace(), one.source().name());
                MigrationReport report = Schema.migrate(
                        connection,
                        one.source().tables(),
                        schema.scope(),
                        ownership,
                        schema.grants(),
                        line -> err.println(prefix + line));
                if (schema.scope() == Scope.ALL) {
                    Schema.presetRecordLimit(connection, one.source().tables(), recordLimit(one));
                }
                report.done().forEach(line -> out.println(prefix + line));
                boolean partitioned = schema.partitionsOutbox()
                        && Schema.partitionOutbox(connection, one.source().tables(), ownership);
                if (partitioned) {
                    out.println(
                            prefix + "made the outbox a partitioned table, by occurred_at, with a DEFAULT partition");
                }
                if (!report.changed() && !partitioned) {
                    out.println(prefix + "the database is up to date");
                }
                report.notes().forEach(note -> err.println("note: " + prefix + note));
                if (schema.scope() == Scope.ALL && one.outbox().mode() == OutboxMode.TABLE) {
                    Schema.messageNotice(connection, one.source().tables())
                            .ifPresent(note -> err.println("note: " + prefix + note));
                }
                started = schema.scope() == Scope.ALL
                        && Schema.source(connection, one.source().tables())
                                .filter(Source::started)
                                .isPresent();
            }
            if (!started) {
                return Exit.DONE; // No position is stored yet to compare with the slot.
            }
            List<String> refusals = engineRefusals(config, one, err);
            refusals.forEach(refusal ->
                    err.println(prefix + "The schema is up to date, but the engine would refuse to start: " + refusal));
            return refusals.isEmpty() ? Exit.DONE : Exit.FAILED;
        }
    }

    @Command(
            name = "script",
            description = "Print the SQL that `db migrate` runs on an empty database, for psql. Opens no connections.",
            footer = {"  tailrace db script --only inbox > inbox.sql"})
    static final class ScriptVerb extends Verb {

        @Mixin
        private final OneSourceOption config = new OneSourceOption();

        @Mixin
        private final InstallOptions schema = new InstallOptions();

        @Override
        public Integer call() {
            TailraceConfig read = config.read();
            PrintWriter out = out();
            Ownership ownership = Ownership.of(read.namespace(), read.source().name());
            out.print(Schema.script(read.source().tables(), schema.scope(), ownership, schema.grants()));
            if (schema.scope() == Scope.ALL) {
                out.print(Schema.recordLimitScript(read.source().tables(), recordLimit(read)));
            }
            if (schema.partitionsOutbox()) {
                out.print(Schema.partitionScript(read.source().tables(), ownership));
            }
            return Exit.DONE;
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
            TailraceConfig read = config.readReaching(Server.POSTGRES);
            List<Difference> differences;
            try (Connection connection =
                    Sessions.of(read.source(), Purpose.SCHEMA).open()) {
                differences = Schema.differences(connection, read.source().tables(), schema.scope());
                if (differences.isEmpty() && schema.scope() == Scope.ALL) {
                    Schema.notices(connection, read.source().tables())
                            .forEach(notice -> err().println("Notice: " + notice));
                    if (read.outbox().mode() == OutboxMode.TABLE) {
                        Schema.messageNotice(connection, read.source().tables())
                                .ifPresent(notice -> err().println("Notice: " + notice));
                    }
                }
            }
            List<Row> rows =
                    new ArrayList<>(differences.stream().map(CheckVerb::row).toList());
            if (schema.scope() == Scope.ALL) {
                engineRefusals(config, read, err())
                        .forEach(refusal -> rows.add(new Row()
                                .with("where", "engine")
                                .with("what", "start")
                                .with("expected", "possible")
                                .with("actual", "refused")
                                .with("fix", refusal)));
            }
            output.list(rows, "the database matches this release");
            return rows.isEmpty() ? Exit.DONE : Exit.FAILED;
        }

        private static Row row(Difference difference) {
            return new Row()
                    .with("where", difference.where())
                    .with("what", difference.what())
                    .with("expected", difference.expected())
                    .with("actual", difference.actual())
                    .with("fix", difference.fix());
        }
    }

    /** Options that select the part of the schema and the roles to grant access to. */
    static class SchemaOptions {

        enum Part {
            INBOX
        }

        @Option(
                names = "--only",
                paramLabel = "<part>",
                description =
                        "inbox: only the objects that a handler's own database needs, without publication and slot.")
        private @Nullable Part only;

        @Option(
                names = "--grant-to",
                paramLabel = "<role>",
                description = "Application roles, comma-separated. They are granted only INSERT and EXECUTE.")
        private String roles = "";

        @Option(
                names = "--grant-insert-to",
                paramLabel = "<role>",
                description = {
                    "Roles that only insert rows, comma-separated. Like --grant-to, but without inbox access,",
                    "which lets a role mark events of any subscription as handled."
                })
        private String writers = "";

        Scope scope() {
            return only == Part.INBOX ? Scope.INBOX : Scope.ALL;
        }

        Grants grants() {
            return new Grants(ConfigOption.items(roles), ConfigOption.items(writers));
        }
    }

    /** The options of the verbs that install the schema. */
    static final class InstallOptions extends SchemaOptions {

        @Option(
                names = "--partition-outbox",
                description = "Partition the outbox by occurred_at, with a DEFAULT partition.")
        private boolean partitionOutbox;

        boolean partitionsOutbox() {
            return partitionOutbox && scope() == Scope.ALL;
        }
    }

    /**
     * Returns the reasons why an engine would not start. Prints a note if checks are skipped because Kafka is
     * unreachable or the connection uses a pooler.
     */
    private static List<String> engineRefusals(ConfigOption file, TailraceConfig config, PrintWriter err)
            throws SQLException {
        EngineOperations engine = new EngineOperations(config);
        Optional<String> noKafka = file.problem(Server.KAFKA, config);
        noKafka.ifPresent(why -> err.println("note: the slot is not compared with the position in Kafka: " + why));
        try {
            return noKafka.isPresent() ? engine.refusalsWithoutPosition() : engine.refusals();
        } catch (ConnectFailure failure) {
            if (!failure.isPooler()) {
                throw failure;
            }
            err.println("note: the engine's start is not checked: " + failure.getMessage());
            return List.of();
        }
    }

    private static int recordLimit(TailraceConfig config) {
        return RawProducer.largestRecord(config.kafka(), config.topics().maxMessageBytes());
    }
}
