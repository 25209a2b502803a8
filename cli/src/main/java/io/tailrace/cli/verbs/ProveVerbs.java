package io.tailrace.cli.verbs;

import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailed;
import io.tailrace.contract.config.RouterConfig.Guarantee;
import io.tailrace.proof.EngineProof;
import io.tailrace.proof.Fault;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofSettings;
import io.tailrace.proof.Resume;
import io.tailrace.proof.Verdict;
import io.tailrace.proof.commands.CommandsProof;
import io.tailrace.proof.load.WorkloadKind;
import io.tailrace.proof.router.RouterProof;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code prove}: promises, tried by force. */
@Command(
        name = "prove",
        description = "For sceptics: break things on purpose, again and again, and count every row afterwards.",
        subcommands = {
            ProveVerbs.ProveEngine.class,
            ProveVerbs.ProveRouter.class,
            ProveVerbs.ProveCommands.class,
            ProveVerbs.ProveSetups.class
        })
@SuppressWarnings("NullAway.Init") // by picocli
public final class ProveVerbs extends Verb.Group {

    @Command(
            name = "engine",
            description = {
                "Kill the engine again and again while eight writers write, then count the rows in the tables against the records",
                "in the raw topics, as a read_committed reader sees them. On a PostgreSQL (fsync on) and a Kafka broker of its own,",
                "the engine in a JVM of its own, killed with SIGKILL: before it sends a batch, between send and commit, after the",
                "commit, before the slot hears of it, while it looks for its place, and at any moment; how often where is counted.",
                "Ends with 0 only if no row is missing, doubled, made up or out of the order of its key."
            },
            footer = {
                "  tailrace prove engine --kills 200",
                "  tailrace prove engine --kills 50 --fault postgres",
                "  tailrace prove engine --kills 200 --seed 4711 -o json | jq .missing",
                "  tailrace prove engine --kills 50 --resume stock       the control: can this test fail?"
            })
    static final class ProveEngine extends ProofRun {

        @Option(
                names = "--kills",
                paramLabel = "<number>",
                defaultValue = "30",
                description = "How often (default: 30). One takes some seconds, with --fault zombie about 15.")
        private int kills;

        @Option(
                names = "--workload",
                paramLabel = "<kind>",
                defaultValue = "mixed",
                description = {
                    "mixed (default): inserts of one and many rows, COPY of up to 10,000, savepoints,",
                    "  two-phase commits, rollbacks, logical messages, commands and their cancellation.",
                    "single: one row in each transaction.",
                    "copy: COPY alone.",
                    "The transactions overlap."
                })
        private WorkloadKind workload;

        @Option(
                names = "--fault",
                paramLabel = "<what>",
                defaultValue = "engine",
                description = {
                    "engine (default): SIGKILL to the engine.",
                    "postgres: the server crashes and comes back, and the engine lives on.",
                    "broker: SIGKILL to the broker, which comes back, and the engine lives on.",
                    "zombie: two engines; the one that streams is stopped by SIGSTOP, succeeded, resumed."
                })
        private Fault fault;

        @Option(
                names = "--resume",
                paramLabel = "<whose>",
                defaultValue = "tailrace",
                description = {
                    "tailrace (default).",
                    "stock: the control. The same mapping on Debezium's own stream, offsets and search",
                    "  for the place to resume at. It promises at least once, so doubled rows are no news;",
                    "  missing ones show that this test can fail."
                })
        private Resume resume;

        @Override
        public Integer call() throws IOException, SQLException {
            ProofSettings settings = UsageError.ifInvalid(() -> new ProofSettings(
                    List.of(new ProofSettings.Act(fault, kills)), seed(), workload, resume, ProofSettings.PATIENCE));
            return prove((directory, progress, asked) -> {
                Verdict verdict = EngineProof.run(settings, directory, progress, asked);
                return new Shown(
                        verdict.json(),
                        verdict.isClean(),
                        "Right: every committed row was read once and in order, and nothing else was.",
                        verdict.findings());
            });
        }
    }

    @Command(
            name = "router",
            description = {
                "Kill the router again and again while rows flow, fail, wait and die; take a destination away all the while, and",
                "the broker for longer than a row may fail; block a hot key with poison; then mend what was wrong, replay all dead",
                "letters, and hold everything that a read_committed reader has ever seen against the rows in the tables. On a",
                "PostgreSQL (fsync on), a Kafka broker, an engine and two routers of its own, each router in a JVM of its own.",
                "A router is killed with SIGKILL: stopped with an open transaction; after a failure was committed, to come back only",
                "when the wait of the row is over; in the middle of such a wait, to be succeeded by the other, and to take its share",
                "again; while it starts; and at any moment. How often where is counted.",
                "Ends with 0 only if no row is missing, doubled, out of its place within its key, or has used an attempt without a",
                "fault of its own, other keys flowed on beside the hot one, and there was something of everything to judge: each",
                "point was hit (give it at least 5 kills; some more hit what was missed), rows died, were replayed and came late."
            },
            footer = {
                "  tailrace prove router",
                "  tailrace prove router --kills 50 --seed 4711 -o json | jq .orderViolations",
                "  tailrace prove router --guarantee at-least-once       the control: can this test fail?"
            })
    static final class ProveRouter extends ProofRun {

        @Option(
                names = "--kills",
                paramLabel = "<number>",
                defaultValue = "10",
                description = "How often (default: 10, about a minute and a half in all). One takes some seconds.")
        private int kills;

        @Option(
                names = "--guarantee",
                paramLabel = "<which>",
                defaultValue = "exactly-once",
                converter = GuaranteeName.class,
                description = {
                    "exactly-once (default).",
                    "at-least-once: the control. The same routers with `router.guarantee: at-least-once`: what they have sent",
                    "  and not committed when they are killed is sent again, and this test must say so."
                })
        private Guarantee guarantee;

        @Override
        public Integer call() throws IOException, SQLException {
            KillSettings settings =
                    UsageError.ifInvalid(() -> new KillSettings(kills, seed(), guarantee, ProofSettings.PATIENCE));
            return prove((directory, progress, asked) -> shown(RouterProof.run(settings, directory, progress, asked)));
        }

        private Shown shown(Verdict verdict) {
            return new Shown(
                    verdict.json(),
                    verdict.isProved(),
                    "Right: every committed row is where it belongs, once and in order, and no attempt was burned.",
                    verdict.findings());
        }
    }

    @Command(
            name = "commands",
            description = {
                "Kill executors again and again while commands are done, fail, are put off and die; let the broker and the database",
                "crash and stay away for longer than a command may fail; replay all dead letters; then hold every effect against",
                "the commands in their table. On a PostgreSQL (fsync on), a Kafka broker, an engine, a router and two executors of",
                "its own, each executor in a JVM of its own.",
                "An executor is killed with SIGKILL: before it claims what it has read; in a handler; when a failure is stamped and",
                "the retry topic has no record of it; when a row that was released is done and its lane does not know; when the",
                "answer is safe and the offset has not passed; and at any moment. One is stopped for longer than its lease and",
                "wakes up; the server ends the sessions of all. How often where is counted.",
                "Ends with 0 only if every command has its effect, once, in the order of its key and not before its time, or is",
                "dead with one dead letter, none has used an attempt that its handler has not returned, and there was something",
                "of everything to judge: each point was hit (give it at least 8 kills)."
            },
            footer = {
                "  tailrace prove commands",
                "  tailrace prove commands --kills 50 --seed 4711 -o json | jq .duplicated",
                "  tailrace prove commands --guarantee at-least-once       the control: can this test fail?"
            })
    static final class ProveCommands extends ProofRun {

        @Option(
                names = "--kills",
                paramLabel = "<number>",
                defaultValue = "16",
                description = "How often (default: 16, about two minutes in all). One takes some seconds.")
        private int kills;

        @Option(
                names = "--guarantee",
                paramLabel = "<which>",
                defaultValue = "exactly-once",
                converter = GuaranteeName.class,
                description = {
                    "exactly-once (default): handlers write over the connection of the command.",
                    "at-least-once: the control. The same handlers write over a connection of their own: what they have done when",
                    "  they are killed is done again, and this test must say so."
                })
        private Guarantee guarantee;

        @Override
        public Integer call() throws IOException, SQLException {
            KillSettings settings =
                    UsageError.ifInvalid(() -> new KillSettings(kills, seed(), guarantee, ProofSettings.PATIENCE));
            return prove(
                    (directory, progress, asked) -> shown(CommandsProof.run(settings, directory, progress, asked)));
        }

        private static Shown shown(Verdict verdict) {
            return new Shown(
                    verdict.json(),
                    verdict.isProved(),
                    "Right: every command has its effect, once, in order and in time, or a dead letter, and no attempt was burned.",
                    verdict.findings());
        }
    }

    @Command(
            name = "setups",
            aliases = "houses",
            description =
                    "Run Tailrace on other server versions, with least rights, poolers and TLS. Needs a checkout.")
    static final class ProveSetups extends Verb {

        @Parameters(paramLabel = "<setup>", description = "Setups of docs/proof.md (default: all).")
        private List<String> houses = List.of();

        @Override
        public Integer call() {
            throw new VerbFailed(
                    ("this proof needs Maven to fetch its servers. In a checkout, run: ./tailrace prove setups "
                                    + String.join(" ", houses))
                            .strip());
        }
    }

    /** A guarantee as the configuration file has it. */
    static final class GuaranteeName implements ITypeConverter<Guarantee> {

        @Override
        public Guarantee convert(String text) {
            return Stream.of(Guarantee.values())
                    .filter(each -> each.name()
                            .toLowerCase(Locale.ROOT)
                            .replace('_', '-')
                            .equals(text))
                    .findFirst()
                    .orElseThrow(() -> new TypeConversionException(
                            "expected exactly-once or at-least-once but was '%s'".formatted(text)));
        }
    }
}
