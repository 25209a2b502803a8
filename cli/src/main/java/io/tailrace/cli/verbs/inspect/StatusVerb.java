package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.cli.verbs.act.CommandReadVerbs;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.ReplicationCheck;
import io.tailrace.kafka.client.ReplicationCheck.TooFewBrokers;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.status.Amounts;
import io.tailrace.operations.status.DirectReadings;
import io.tailrace.operations.status.Reading;
import io.tailrace.operations.status.Readings;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.operations.status.StatusVerdict;
import io.tailrace.operations.work.CommandCounts;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.postgres.DataOrigin;
import io.tailrace.postgres.SchemaCheck;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code status} verb, which prints the verdict and then the figures of slots, commands and dead letters. */
@Command(
        name = "status",
        description = "Check whether Tailrace is healthy, and show what to do if not.",
        footer = {
            "",
            "Reads PostgreSQL and Kafka directly, so it works while Tailrace is down. Unreadable values are \"unknown\".",
            "Exits with 1 if a value cannot be read, an engine would refuse to start, or a `db move-in`"
                    + " table is not published.",
            "The verdict does not change the exit code. Scripts find it in .verdict.level of -o json."
        })
public final class StatusVerb extends Verb.WithOutput {

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Mixin
    final WatchOption watch = new WatchOption();

    /** A few words for each error that a probe has found. Any other error is only printed in full. */
    private final Map<String, String> shortErrors = new HashMap<>();

    @Override
    @SuppressWarnings("try") // The reads find the shared clients by their settings.
    public Integer call() {
        TailraceConfig file = config.read();
        try (var _ = SharedKafka.hold(ClientSettings.withPatience(file.kafka()))) {
            return check(file);
        }
    }

    private int check(TailraceConfig file) {
        Optional<String> unreachable = probe(ServerProbe.KAFKA, file, "Kafka");
        Optional<TooFewBrokers> tooFew = unreachable.isEmpty() ? ReplicationCheck.find(file.kafka()) : Optional.empty();
        // Each read of a consumer group would wait for its timeout.
        Optional<String> kafkaProblem = unreachable.or(
                () -> tooFew.filter(TooFewBrokers::isCertain).map(_ -> "Kafka lacks its internal topics."));
        TailraceConfig loadedConfig = kafkaProblem.isEmpty() ? complete(file) : file;

        TailraceConfig patient = loadedConfig.with(ClientSettings.withPatience(loadedConfig.kafka()));
        Clock clock = Clock.systemUTC();
        StatusCollector.StatusReport report = new StatusCollector(patient, clock)
                .collect(perSource -> probe(ServerProbe.POSTGRES, perSource, "PostgreSQL"), kafkaProblem);
        Map<String, EngineCheckResult> engines = checkEngines(loadedConfig, report);
        boolean refused =
                engines.values().stream().anyMatch(engine -> !engine.refusals().isEmpty());
        List<String> problems = new ArrayList<>(report.problems());
        DirectReadings readings = new DirectReadings(
                patient,
                report,
                source -> Objects.requireNonNull(engines.get(source.name())).refusals(),
                tooFew,
                clock);
        problems.addAll(checkTables(readings));
        StatusVerdict verdict = StatusVerdict.of(patient, readings, clock.instant());
        if (output.isJson()) {
            output.printJson(
                    json(report, engines).with("problems", problems).with("verdict", VerdictPrinter.json(verdict)));
        } else {
            new VerdictPrinter(output).print(verdict);
            out().println();
            output.printRow(row(report, engines, verdict));
            engines.forEach((name, engine) -> engine.refusals()
                    .forEach(refusal -> err().println("The engine of source %s cannot start: %s"
                            .formatted(name, ProgramName.inMessage(refusal)))));
            problems.forEach(problem -> err().println(problem));
        }
        return problems.isEmpty() && !refused ? ExitCodes.OK : ExitCodes.FAILED;
    }

    /** If operators create the topics, the verdict prints the command for a missing one, which must fit the cluster. */
    private static TailraceConfig complete(TailraceConfig file) {
        return Discovery.RECORDED.tryToComplete(file.topics().autoCreate() ? file : TopicDefaults.fitted(file));
    }

    private Optional<String> probe(ServerProbe probe, TailraceConfig loaded, String server) {
        Optional<String> error = config.probe(probe, loaded);
        error.ifPresent(text ->
                shortErrors.put(text, SchemaCheck.isProblem(text) ? "not migrated" : server + " cannot be used"));
        return error;
    }

    /**
     * The result of checking whether an engine would start. The components are JSON fields.
     *
     * @param unknown why the check could not run; empty if it ran
     */
    private record EngineCheckResult(List<String> refusals, String unknown) {}

    /** Returns the result for each source name. */
    private static Map<String, EngineCheckResult> checkEngines(
            TailraceConfig config, StatusCollector.StatusReport report) {
        Map<String, EngineCheckResult> engines = new LinkedHashMap<>();
        for (TailraceConfig perSource : config.eachSource()) {
            String name = perSource.source().name();
            boolean isReadable = report.sources().stream()
                    .filter(source -> source.name().equals(name))
                    .noneMatch(source -> source.slot().error().isPresent()
                            || source.position().error().isPresent());
            engines.put(
                    name,
                    isReadable
                            ? checkEngine(perSource)
                            : new EngineCheckResult(List.of(), "the slot or the position is unknown"));
        }
        return engines;
    }

    /** Apart from the engine's check, which the operator's role may not run, and which needs Kafka. */
    private static List<String> checkTables(Readings readings) {
        List<String> problems = new ArrayList<>();
        for (SourceConfig source : readings.config().sources()) {
            if (readings.slot(source).error().isPresent()) {
                continue;
            }
            String name = source.name();
            Reading<Optional<String>> origin = readings.fromDatabase(
                    source,
                    List.of("origin"),
                    database -> database.call(
                            "checking the origin of the data",
                            connection -> DataOrigin.doubt(connection, source.tables())));
            Reading<List<String>> moved = readings.movedTables(source);
            origin.value()
                    .flatMap(doubt -> doubt)
                    .ifPresent(doubt -> problems.add("Source %s: %s".formatted(name, doubt)));
            moved.value()
                    .orElse(List.of())
                    .forEach(problem -> problems.add("In source %s, %s".formatted(name, problem)));
            origin.error()
                    .or(moved::error)
                    .ifPresent(error ->
                            problems.add("The tables of source %s cannot be checked: %s".formatted(name, error)));
        }
        return problems;
    }

    private static EngineCheckResult checkEngine(TailraceConfig config) {
        try {
            return new EngineCheckResult(new EngineOperations(config).refusalsWithoutDecoding(), "");
        } catch (SQLException | KafkaException | StartRefused e) {
            // The error's own advice would let the operator's role replicate, and so read every payload.
            boolean lacksRight = e instanceof SQLException denied && "42501".equals(denied.getSQLState());
            return new EngineCheckResult(
                    List.of(),
                    lacksRight
                            ? "it needs the engine's rights. Run tailrace engine check with the engine's login"
                            : String.valueOf(e.getMessage()));
        }
    }

    private OutputRow row(
            StatusCollector.StatusReport report, Map<String, EngineCheckResult> engines, StatusVerdict verdict) {
        OutputRow row = new OutputRow();
        boolean several = report.sources().size() > 1;
        report.sources().forEach(source -> {
            String prefix = several ? source.name() + " " : "";
            addSourceColumns(row, prefix, source);
            String whyUnchecked =
                    Objects.requireNonNull(engines.get(source.name())).unknown();
            if (!whyUnchecked.isEmpty()) {
                row.with(prefix + "engine check", "not run: " + whyUnchecked);
            }
        });
        // Offsets can be compared even where the rights do not allow reading the topics.
        if (verdict.flow().stages().stream()
                .allMatch(stage -> stage.throughput().backlog().isEmpty())) {
            report.lags()
                    .value()
                    .orElse(List.of())
                    .forEach(lag -> row.with(lag.reader() + " " + lag.topic(), formatLag(lag.maxRecords())));
        }
        whyLettersUnknown(report).ifPresent(why -> row.with("dead letters", "unknown: " + why));
        report.deadLetters()
                .forEach((channel, read) ->
                        read.value().ifPresent(all -> row.with("dead " + channel, formatLetters(all))));
        row.with(
                "stopped keys",
                whyStoppedKeysUnknown(report)
                        .map("unknown: "::concat)
                        .orElse(Amounts.number(report.stoppedKeys().count())));
        return row;
    }

    private static String formatLetters(DeadLetterSummary letters) {
        String reasons = letters.byReason().entrySet().stream()
                .map(reason -> Amounts.number(reason.getValue()) + " " + reason.getKey())
                .collect(Collectors.joining(", "));
        return (letters.isComplete() ? "" : "at least ") + (reasons.isEmpty() ? "0" : reasons);
    }

    private static Map<String, Map<String, Long>> deadLetters(StatusCollector.StatusReport report) {
        Map<String, Map<String, Long>> counts = new TreeMap<>();
        report.deadLetters()
                .forEach((channel, read) -> read.value().ifPresent(all -> counts.put(channel, all.byReason())));
        return counts;
    }

    private Optional<String> whyUnknown(Reading<?> reading) {
        return reading.error().map(error -> shortErrors.getOrDefault(error, "see below"));
    }

    private Optional<String> whyLettersUnknown(StatusCollector.StatusReport report) {
        return report.deadLetters().values().stream()
                .flatMap(read -> whyUnknown(read).stream())
                .findFirst();
    }

    private Optional<String> whyStoppedKeysUnknown(StatusCollector.StatusReport report) {
        if (whyLettersUnknown(report).isPresent()) {
            return Optional.of("the dead letters are unknown");
        }
        return Optional.of(report.stoppedKeys())
                .filter(keys -> !keys.isComplete())
                .map(keys -> keys.count() + " or more, the check was incomplete");
    }

    /** Returns why each JSON field of a source could not be read. */
    private Map<String, String> unknown(StatusCollector.SourceStatus source) {
        Map<String, String> unknown = new TreeMap<>();
        whyUnknown(source.slot()).ifPresent(why -> unknown.put("slot", why));
        whyUnknown(source.position()).ifPresent(why -> unknown.put("position", why));
        whyUnknown(source.commands()).ifPresent(why -> unknown.put("commands", why));
        whyUnknown(source.pauses()).ifPresent(why -> unknown.put("pauses", why));
        return unknown;
    }

    /** @param prefix distinguishes the columns of several sources */
    private void addSourceColumns(OutputRow row, String prefix, StatusCollector.SourceStatus report) {
        row.with(
                prefix + "slot",
                report.knownSlot()
                        .map(slot -> "%s, %s, WAL %s, %s not confirmed, %s kept%s"
                                .formatted(
                                        slot.name(),
                                        slot.active() ? "active" : "NOT ACTIVE",
                                        slot.walStatus(),
                                        Amounts.bytes(slot.lagBytes()),
                                        Amounts.bytes(slot.retainedBytes()),
                                        slot.safeBytes()
                                                .map(Amounts::bytes)
                                                .map(", %s left before the slot can be lost"::formatted)
                                                .orElse("")))
                        .orElse(formatAbsent(report.slot())));
        row.with(
                prefix + "position",
                report.knownPosition()
                        .map(position -> "written %s ago%s"
                                .formatted(
                                        Amounts.duration(Duration.ofMillis(position.ageMs())),
                                        report.positionLagBytes()
                                                .filter(bytes -> bytes > 0)
                                                .map(Amounts::bytes)
                                                .map(", %s of WAL behind"::formatted)
                                                .orElse("")))
                        .orElse(formatAbsent(report.position())));
        row.with(
                prefix + "commands",
                report.commands().value().map(StatusVerb::formatCounts).orElse(formatAbsent(report.commands())));
        if (report.pauses().error().isPresent()) {
            row.with(prefix + "paused", formatAbsent(report.pauses()));
        }
        report.pauses()
                .value()
                .orElse(Map.of())
                .forEach((channel, pauses) -> row.with(
                        prefix + "paused " + channel,
                        pauses.stream()
                                .map(pause -> "%s (%s, %d waiting)"
                                        .formatted(
                                                SafeText.of(pause.name()),
                                                pause.kind().text(),
                                                pause.rows()))
                                .collect(Collectors.joining(", "))));
    }

    /** Returns a text such as "5 pending (3 due, 2 retrying), 150 completed, 2 dead (1 stopped), 0 cancelled". */
    private static String formatCounts(PendingCommands.Survey survey) {
        CommandCounts counts = survey.counts();
        Function<RowState, String> format = state -> {
            Status status = switch (state) {
                case COMPLETED -> Status.COMPLETED;
                case CANCELLED -> Status.CANCELLED;
                case DEAD, STOPPED -> Status.DEAD;
                default -> Status.PENDING;
            };
            return Amounts.number(counts.count(state), survey.estimated().contains(status)) + " " + state.text();
        };
        String pending = RowState.PENDING.stream()
                .filter(state -> counts.count(state) > 0)
                .map(format)
                .collect(Collectors.joining(", "));
        long stopped = counts.count(RowState.STOPPED);
        return "%s pending%s, %s, %s dead%s, %s"
                .formatted(
                        Amounts.number(
                                counts.count(Status.PENDING), survey.estimated().contains(Status.PENDING)),
                        pending.isEmpty() ? "" : " (" + pending + ")",
                        format.apply(RowState.COMPLETED),
                        Amounts.number(
                                counts.count(Status.DEAD), survey.estimated().contains(Status.DEAD)),
                        stopped == 0 ? "" : " (" + format.apply(RowState.STOPPED) + ")",
                        format.apply(RowState.CANCELLED));
    }

    private String formatAbsent(Reading<?> reading) {
        return whyUnknown(reading).map("unknown: "::concat).orElse("none");
    }

    /** The lag is an upper bound, so only 0 is exact. */
    private static String formatLag(long maxRecords) {
        return maxRecords == 0 ? "0 behind" : "at most " + maxRecords + " offsets behind";
    }

    /** Global fields are at the top level. In the common case of a single source, its fields are repeated there. */
    private OutputRow json(StatusCollector.StatusReport report, Map<String, EngineCheckResult> engines) {
        Map<String, String> unknown = new TreeMap<>();
        whyUnknown(report.lags()).ifPresent(why -> unknown.put("lags", why));
        whyLettersUnknown(report).ifPresent(why -> unknown.put("deadLetters", why));
        whyStoppedKeysUnknown(report).ifPresent(why -> unknown.put("haltedKeys", why));
        OutputRow json = new OutputRow();
        if (report.sources().size() == 1) {
            StatusCollector.SourceStatus source = report.sources().getFirst();
            json.putAll(json(source, Objects.requireNonNull(engines.get(source.name()))));
            unknown.putAll(unknown(source));
        }
        List<?> sources = report.sources().stream()
                .map(source -> {
                    OutputRow perSource = new OutputRow().with("name", source.name());
                    perSource.putAll(json(source, Objects.requireNonNull(engines.get(source.name()))));
                    return perSource.with("unknown", unknown(source));
                })
                .toList();
        json.with("sources", sources);
        List<?> lags = report.lags().value().orElse(List.of()).stream()
                .map(lag -> new OutputRow()
                        .with("reader", lag.reader())
                        .with("topic", lag.topic())
                        .with("mostRecords", lag.maxRecords()))
                .toList();
        json.with("lags", lags);
        json.with("deadLetters", deadLetters(report));
        json.with(
                "deadLettersAtLeast",
                report.deadLetters().entrySet().stream()
                        .filter(channel -> channel.getValue()
                                .value()
                                .filter(all -> !all.isComplete())
                                .isPresent())
                        .map(Map.Entry::getKey)
                        .toList());
        json.with("haltedKeys", report.stoppedKeys().count());
        json.with("unknown", unknown);
        return json;
    }

    private static OutputRow json(StatusCollector.SourceStatus report, EngineCheckResult engine) {
        OutputRow json = new OutputRow();
        json.with(
                "slot",
                report.knownSlot()
                        .map(slot -> new OutputRow()
                                .with("name", slot.name())
                                .with("active", slot.active())
                                .with("walStatus", slot.walStatus())
                                .with("confirmedLsn", slot.confirmedLsn())
                                .with("lagBytes", slot.lagBytes())
                                .with("retainedBytes", slot.retainedBytes())
                                .with("safeBytes", slot.safeBytes())
                                .with("failover", slot.failover())));
        json.with(
                "position",
                report.knownPosition()
                        .map(position -> new OutputRow()
                                .with("ageMs", position.ageMs())
                                .with("lagBytes", report.positionLagBytes())
                                .with("record", position.json())));
        Map<String, Object> commands = new LinkedHashMap<>();
        report.commands().value().ifPresent(survey -> {
            CommandCounts counts = survey.counts();
            Stream.of(Status.values()).forEach(status -> commands.put(status.text(), counts.count(status)));
            commands.put("states", CommandReadVerbs.byState(counts));
            commands.put(
                    "estimated",
                    survey.estimated().stream().sorted().map(Status::text).toList());
        });
        // Scripts rely on a number. If it is not known, "unknown" has an entry for the commands.
        commands.put(
                "due",
                report.commands()
                        .value()
                        .map(PendingCommands.Survey::counts)
                        .map(counts -> counts.ready() + counts.count(RowState.RUNNING))
                        .orElse(0L));
        json.with("commands", commands);
        List<OutputRow> pauses = new ArrayList<>();
        report.pauses()
                .value()
                .orElse(Map.of())
                .forEach((channel, all) -> all.forEach(pause -> pauses.add(new OutputRow()
                        .with("channel", channel)
                        .with("name", pause.name())
                        .with("kind", pause.kind().text())
                        .with("rows", pause.rows()))));
        json.with("pauses", pauses);
        json.with("engine", engine);
        return json;
    }
}
