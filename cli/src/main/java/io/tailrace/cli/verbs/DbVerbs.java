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

/** {@code db}: tables, functions, publication and slot. */
@Command(
        name = "db",
        description = "The database side: tables, functions, publication and slot.",
        subcommands = {DbVerbs.MigrateVerb.class, DbVerbs.ScriptVerb.class, DbVerbs.CheckVerb.class})
public final class DbVerbs extends Verb.Group {

    @Command(
            name = "migrate",
            description = {
                "Bring the database to this release: tables, functions, publication, slot, owner, grants, in this order.",
                "Does nothing that is done already, and refuses tables that are not as expected."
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
                    // The others are brought as far as they go: each is a database of its own.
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
                    out.println(prefix + "everything stands already");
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
                return Exit.DONE; // There is no position yet that the slot could contradict.
            }
            List<String> refusals = engineRefusals(config, one, err);
            refusals.forEach(
                    refusal -> err.println(prefix + "The schema stands, but an engine would be refused: " + refusal));
            return refusals.isEmpty() ? Exit.DONE : Exit.FAILED;
        }
    }

    @Command(
            name = "script",
            description =
                    "Print what `db migrate` does to an empty database, as plain SQL for psql. Connects to nothing.",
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
                "Name each difference between the database and what this release expects, and what an engine would be refused for.",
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
            output.list(rows, "the database is as this release expects it");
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

    /** Which part of the schema, and for whom. */
    static class SchemaOptions {

        enum Part {
            INBOX
        }

        @Option(
                names = "--only",
                paramLabel = "<part>",
                description = "inbox: only what a handler's own database needs; no publication, no slot.")
        private @Nullable Part only;

        @Option(
                names = "--grant-to",
                paramLabel = "<role>",
                description = "Roles of applications, comma-separated: they get INSERT and EXECUTE and nothing else.")
        private String roles = "";

        @Option(
                names = "--grant-insert-to",
                paramLabel = "<role>",
                description = {
                    "Roles that insert rows and handle no events, comma-separated: as --grant-to, without the inbox,",
                    "in which the others can note events of any subscription as handled."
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
                description = "Make the outbox a table that is partitioned by occurred_at, with a DEFAULT partition.")
        private boolean partitionOutbox;

        boolean partitionsOutbox() {
            return partitionOutbox && scope() == Scope.ALL;
        }
    }

    /** Why an engine would not start. Prints a note about what cannot be checked without Kafka or through a pooler. */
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
