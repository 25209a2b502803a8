package io.tailrace.proof.verbs;

import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.Durations;
import io.tailrace.proof.EngineProof;
import io.tailrace.proof.EngineProofSettings;
import io.tailrace.proof.Fault;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.KillSettings.Guarantee;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.ResumeMode;
import io.tailrace.proof.commands.CommandsProof;
import io.tailrace.proof.load.WorkloadKind;
import io.tailrace.proof.router.RouterProof;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** The {@code prove} verbs, which verify the delivery guarantees by injecting faults. */
@Command(
        name = "prove",
        description =
                "Verify the delivery guarantees by injecting faults and then checking every row. Needs a checkout.",
        subcommands = {
            ProveVerbs.ProveEngine.class,
            ProveVerbs.ProveRouter.class,
            ProveVerbs.ProveCommands.class,
            ProveClusterVerb.class,
            ProveDeploymentsVerb.class,
            ProveVerbs.ProveSetups.class
        })
@SuppressWarnings("NullAway.Init") // by picocli
public final class ProveVerbs extends Verb.Group {

    @Command(
            name = "engine",
            description = {
                "Kill the engine repeatedly under load, then compare the tables with the raw topics.",
                "Uses eight writers, a read_committed consumer, and its own PostgreSQL (fsync on) and Kafka. The engine's"
                        + " JVM gets SIGKILL before a send, between send and commit, after the commit, before the slot is "
                        + "confirmed, while it searches for its position, and at random moments.",
                "\"kills by point\" counts the kills at each step, phantoms the records of rolled-back rows, and \"engine halts\" "
                        + "the exits because Debezium did not stop.",
                "Exits with 0 only if no row is missing, duplicated, unexpected or out of order within its key."
            },
            footer = {
                "  tailrace prove engine --kills 200",
                "  tailrace prove engine --kills 50 --fault postgres",
                "  tailrace prove engine --kills 200 --seed 4711 -o json | jq .missing",
                "  tailrace prove engine --kills 50 --resume stock      control run: shows that the test can fail"
            })
    static final class ProveEngine extends AbstractProofVerb {

        @Option(
                names = "--kills",
                paramLabel = "<number>",
                defaultValue = "30",
                description =
                        "Number of faults (default: 30). Each takes a few seconds, or about 15 with --fault zombie.")
        private int kills;

        @Option(
                names = "--workload",
                paramLabel = "<kind>",
                defaultValue = "mixed",
                description = {
                    "mixed (default): inserts of one and many rows, COPY of up to 10,000, savepoints,",
                    "  two-phase commits, rollbacks, logical messages, commands and their cancellation.",
                    "single: one row in each transaction.",
                    "copy: only COPY.",
                    "The transactions overlap."
                })
        private WorkloadKind workload;

        @Option(
                names = "--fault",
                paramLabel = "<what>",
                defaultValue = "engine",
                description = {
                    "engine (default): SIGKILL to the engine.",
                    "postgres: the server crashes and restarts while the engine runs.",
                    "broker: the broker gets SIGKILL and restarts while the engine runs.",
                    "zombie: the active engine gets SIGSTOP, and resumes after a second one took over."
                })
        private Fault fault;

        @Option(
                names = "--resume",
                paramLabel = "<whose>",
                defaultValue = "tailrace",
                description = {
                    "tailrace (default): the engine resumes from its position in Kafka.",
                    "stock: a control run with Debezium's own stream, offsets and resume logic.",
                    "  It delivers at least once, and its duplicates show that this test can fail."
                })
        private ResumeMode resume;

        @Override
        public Integer call() throws IOException, SQLException {
            EngineProofSettings settings = UsageError.ifInvalid(() -> new EngineProofSettings(
                    List.of(new EngineProofSettings.Phase(fault, kills)), seed(), workload, resume));
            return prove((directory, progress, cancelled) -> {
                ProofResult verdict = EngineProof.run(settings, directory, progress, cancelled);
                return new PrintableResult(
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
                "Kill routers repeatedly during retries and outages, then compare the tables with the routed records.",
                "Makes a destination unavailable, stops the broker for longer than the retry limit, and blocks a hot key "
                        + "with a poison row. Then repairs the causes and replays all dead letters. Uses a read_committed consumer "
                        + "and its own PostgreSQL (fsync on), Kafka, engine and two router JVMs.",
                "A router gets SIGKILL in an open transaction; after committing a failure, restarting only when the retry"
                        + " is due; during a retry delay, with failover and failback; during startup; and at random moments."
                        + " After some kills, the router's offsets are set back, as if Kafka had forgotten commits.",
                "\"kills by point\" counts the kills at each step, and \"attempts burned by outage\" the attempts beyond the planned failures.",
                "Exits with 0 only if no row is missing, duplicated, out of order within its key or charged an attempt "
                        + "for an outage, and the hot key blocked no other key. Dead letters, replays, late rows, rewinds and every kill "
                        + "point must also have occurred. Use at least 5 kills; extra kills cover missed points."
            },
            footer = {
                "  tailrace prove router",
                "  tailrace prove router --kills 50 --seed 4711 -o json | jq .orderViolations",
                "  tailrace prove router --guarantee at-least-once      control run: shows that the test can fail"
            })
    static final class ProveRouter extends AbstractProofVerb {

        @Option(
                names = "--kills",
                paramLabel = "<number>",
                defaultValue = "10",
                description = "Number of kills (default: 10, about 90 seconds in total). Each takes a few seconds.")
        private int kills;

        @Option(
                names = "--guarantee",
                paramLabel = "<which>",
                defaultValue = "exactly-once",
                converter = GuaranteeConverter.class,
                description = {
                    "exactly-once (default): the test reads with `read_committed`.",
                    "at-least-once: a control run that reads a destination with `read_uncommitted`.",
                    "  Routers resend the records of aborted transactions, which the test must detect."
                })
        private Guarantee guarantee;

        @Override
        public Integer call() throws IOException, SQLException {
            KillSettings settings = UsageError.ifInvalid(() -> new KillSettings(kills, seed(), guarantee));
            return prove((directory, progress, cancelled) ->
                    toResult(RouterProof.run(settings, directory, progress, cancelled)));
        }

        private PrintableResult toResult(ProofResult verdict) {
            return new PrintableResult(
                    verdict.json(),
                    verdict.isProved(),
                    "Right: every committed row reached its destination once and in order, and no outage used up an attempt.",
                    verdict.findings());
        }
    }

    @Command(
            name = "commands",
            description = {
                "Kill executors repeatedly during retries and outages, then compare the commands with their effects.",
                "Crashes the broker and the database for longer than the retry limit, then replays all dead letters. Uses"
                        + " its own PostgreSQL (fsync on), Kafka, engine, router and two executor JVMs.",
                "An executor gets SIGKILL before a claim; in a handler; between stamping a failure and writing its retry "
                        + "record; between completing a dispatched row and replying; between the reply and the offset commit; and "
                        + "at random moments. One executor is also suspended beyond its lease, and the server terminates all "
                        + "executor sessions. The first kill hits a shared transaction.",
                "Events of a subscription flow throughout, and once in 8 kills an executor is killed in one of their shared transactions.",
                "Twenty schedules run throughout. Each of their occurrences must take effect once.",
                "Other commands run under limits, and must never exceed them.",
                "Then comes a round for every 4 kills, in which the seed chooses some features and what operators do "
                        + "meanwhile, such as reconcile, DELETE or a held lock. After each, every key must move again.",
                "\"kills by point\" counts the kills at each step, and early the effects before run_at. Lateness is only reported.",
                "Exits with 0 only if every command either took effect once, in key order and not early, or is dead with "
                        + "one dead letter. Only handler failures may use attempts, and every kill point must have been hit. Use at"
                        + " least 8 kills."
            },
            footer = {
                "  tailrace prove commands",
                "  tailrace prove commands --kills 50 --seed 4711 -o json | jq .duplicated",
                "  tailrace prove commands --guarantee at-least-once      control run: shows that the test can fail"
            })
    static final class ProveCommands extends AbstractProofVerb {

        @Option(
                names = "--kills",
                paramLabel = "<number>",
                defaultValue = "16",
                description = "Number of kills (default: 16, about two minutes in total). Each takes a few seconds.")
        private int kills;

        @Option(
                names = "--outage",
                paramLabel = "<duration>",
                converter = OutageConverter.class,
                description =
                        "Add an outage that keeps the broker and the database down for this long each (10s to 24h)."
                                + " First only the broker is down, then both, then only the database.")
        private Optional<Duration> outage = Optional.empty();

        @Option(
                names = "--guarantee",
                paramLabel = "<which>",
                defaultValue = "exactly-once",
                converter = GuaranteeConverter.class,
                description = {
                    "exactly-once (default): handlers write on the command's connection.",
                    "at-least-once: a control run in which handlers use their own connection.",
                    "  Killed handlers repeat their effects, which the test must detect."
                })
        private Guarantee guarantee;

        @Override
        public Integer call() throws IOException, SQLException {
            KillSettings settings = UsageError.ifInvalid(() -> new KillSettings(kills, seed(), guarantee));
            return prove((directory, progress, cancelled) -> toResult(
                    CommandsProof.run(settings, outage.orElse(Duration.ZERO), directory, progress, cancelled)));
        }

        private static PrintableResult toResult(ProofResult verdict) {
            return new PrintableResult(
                    verdict.json(),
                    verdict.isProved(),
                    "Right: every command took effect once, in order and not early, or has a dead letter, and no outage used up an attempt.",
                    verdict.findings());
        }
    }

    @Command(
            name = "setups",
            description =
                    "Test Tailrace with other server versions, minimal privileges, poolers and TLS. Without"
                            + " pgbouncer, two setups print \"not run\" and the proof fails. Logs are kept in verification/system-tests/target.")
    static final class ProveSetups extends Verb {

        @Parameters(paramLabel = "<setup>", description = "Setups of docs/proof.md (default: all).")
        private List<String> setups = List.of();

        @Override
        public Integer call() {
            throw new VerbFailedException(
                    ("this proof needs Maven to fetch its servers. In a checkout, run: ./tailrace prove setups "
                                    + String.join(" ", setups))
                            .strip());
        }
    }

    /** Parses the length of an outage. */
    static final class OutageConverter implements ITypeConverter<Duration> {

        @Override
        public Duration convert(String text) {
            Duration length = Durations.tryParse(text).orElse(Duration.ZERO);
            if (length.toSeconds() < 10 || length.compareTo(Duration.ofHours(24)) > 0) {
                throw new TypeConversionException(
                        "expected a duration from 10s to 24h, such as 5m, but was '%s'".formatted(text));
            }
            return length;
        }
    }

    /** Parses a guarantee in lower case, with hyphens. */
    static final class GuaranteeConverter implements ITypeConverter<Guarantee> {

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
