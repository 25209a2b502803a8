package io.tailrace.cli.verbs;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.engine.EngineOperations;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.status.StatusCollector;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code status} verb, which prints replication progress, consumer lag and dead letter counts. */
@Command(
        name = "status",
        description = "Show each source's slot and position, consumer lag, and dead letter counts.",
        footer = {
            "",
            "Reads PostgreSQL and Kafka directly, so it works while Tailrace is down. Unreadable values are \"unknown\".",
            "Exits with 1 if a value cannot be read, an engine would refuse to start, or a moved table is not published."
        })
public final class StatusVerb extends Verb.WithOutput {

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Override
    public Integer call() {

        TailraceConfig file = config.read();
        Optional<String> kafkaProblem = config.probe(ServerProbe.KAFKA, file);
        TailraceConfig loadedConfig = kafkaProblem.isEmpty() ? Discovery.RECORDED.tryToComplete(file) : file;

        StatusCollector.StatusReport report = new StatusCollector(
                        loadedConfig.with(ClientSettings.withPatience(loadedConfig.kafka())), Clock.systemUTC())
                .collect(perSource -> config.probe(ServerProbe.POSTGRES, perSource), kafkaProblem);
        Map<String, EngineCheckResult> engines = checkEngines(loadedConfig, report);
        boolean refused =
                engines.values().stream().anyMatch(engine -> !engine.refusals().isEmpty());
        List<String> problems = new ArrayList<>(report.problems());
        problems.addAll(checkMovedTables(loadedConfig, report));
        if (output.isJson()) {
            output.printJson(json(report, engines).with("problems", problems));
        } else {
            output.printRow(row(report, engines));
            engines.forEach((name, engine) -> engine.refusals()
                    .forEach(refusal -> err().println("The engine of source %s is refused: %s"
                            .formatted(name, ProgramName.inMessage(refusal)))));
            report.sources().forEach(this::printMissingHandlers);
            printUnstartedSubscriptions(loadedConfig, report);
            problems.forEach(problem -> err().println(problem));
        }
        return problems.isEmpty() && !refused ? ExitCodes.OK : ExitCodes.FAILED;
    }

    /** A subscription has offsets, and so a lag, once a process with its handlers has started. */
    private void printUnstartedSubscriptions(TailraceConfig config, StatusCollector.StatusReport report) {
        if (report.unknown().containsKey(StatusCollector.LAGS)) {
            return;
        }
        config.subscriptionNames().stream()
                .filter(name -> report.lags().stream()
                        .noneMatch(lag -> lag.topic().equals(config.topicNames().redelivery(name))))
                .forEach(name -> err().println(
                                "No executor has run subscription %s lately. Start an application that has its handlers."
                                        .formatted(name)));
    }

    private void printMissingHandlers(StatusCollector.SourceStatus source) {
        source.pauses()
                .forEach((channel, pauses) -> pauses.stream()
                        .filter(pause -> pause.kind() == PauseKind.MISSING && pause.rows() > 0)
                        .forEach(pause -> err().println(
                                        "Rows of %s (%s) have waited for a handler since %s. Deploy its handler or switch it on. If the name is wrong, see docs/use/handlers.md#missing-handlers"
                                                .formatted(SafeText.of(pause.name()), channel, pause.since()))));
    }

    /**
     * The result of checking whether an engine would start. The components are JSON fields.
     *
     * @param unknown why the check could not run; empty if it ran
     */
    private record EngineCheckResult(List<String> refusals, String unknown) {

        String summary() {
            if (!refusals.isEmpty()) {
                return "REFUSED, see below";
            }
            return unknown.isEmpty() ? "not refused" : "unknown: " + unknown;
        }
    }

    /** Returns the result for each source name. */
    private static Map<String, EngineCheckResult> checkEngines(
            TailraceConfig config, StatusCollector.StatusReport report) {
        Map<String, EngineCheckResult> engines = new LinkedHashMap<>();
        for (TailraceConfig perSource : config.eachSource()) {
            String name = perSource.source().name();
            boolean isReadable = report.sources().stream()
                    .filter(source -> source.name().equals(name))
                    .noneMatch(source -> source.unknown().containsKey(StatusCollector.SLOT)
                            || source.unknown().containsKey(StatusCollector.POSITION));
            engines.put(
                    name,
                    isReadable
                            ? checkEngine(perSource)
                            : new EngineCheckResult(List.of(), "slot or position could not be read"));
        }
        return engines;
    }

    /** Apart from the engine's check, which the operator's role may not run, and which needs Kafka. */
    private static List<String> checkMovedTables(TailraceConfig config, StatusCollector.StatusReport report) {
        List<String> problems = new ArrayList<>();
        for (TailraceConfig perSource : config.eachSource()) {
            String name = perSource.source().name();
            if (report.sources().stream()
                    .anyMatch(source ->
                            source.name().equals(name) && source.unknown().containsKey(StatusCollector.SLOT))) {
                continue;
            }
            try {
                MovedTableVerbs.problems(perSource.source())
                        .forEach(problem -> problems.add("In source %s, %s".formatted(name, problem)));
            } catch (SQLException e) {
                problems.add("The moved tables of source %s cannot be checked: %s".formatted(name, e.getMessage()));
            }
        }
        return problems;
    }

    private static EngineCheckResult checkEngine(TailraceConfig config) {
        try {
            return new EngineCheckResult(new EngineOperations(config).refusalsWithoutDecoding(), "");
        } catch (SQLException | KafkaException | StartRefused e) {
            // The operator's role may lack the privilege to open a replication connection.
            return new EngineCheckResult(List.of(), String.valueOf(e.getMessage()));
        }
    }

    private static OutputRow row(StatusCollector.StatusReport report, Map<String, EngineCheckResult> engines) {
        OutputRow row = new OutputRow();
        boolean several = report.sources().size() > 1;
        report.sources().forEach(source -> {
            String prefix = several ? source.name() + " " : "";
            addSourceColumns(row, prefix, source);
            row.with(
                    prefix + "engine",
                    Objects.requireNonNull(engines.get(source.name())).summary());
        });
        for (String item : List.of(StatusCollector.LAGS, StatusCollector.DEAD_LETTERS)) {
            if (report.unknown().containsKey(item)) {
                row.with(item, formatAbsent(report.unknown(), item));
            }
        }
        report.lags().forEach(lag -> row.with(lag.reader() + " " + lag.topic(), formatLag(lag.maxRecords())));
        report.deadLetters()
                .forEach((channel, reasons) -> row.with(
                        "dead " + channel,
                        reasons.isEmpty()
                                ? "0"
                                : reasons.entrySet().stream()
                                        .map(reason -> reason.getValue() + " " + reason.getKey())
                                        .collect(Collectors.joining(", "))));
        row.with("halted keys", formatStoppedKeys(report));
        return row;
    }

    private static String formatStoppedKeys(StatusCollector.StatusReport report) {
        String unknown = report.unknown().get(StatusCollector.STOPPED_KEYS);
        if (unknown != null) {
            return "unknown: " + unknown;
        }
        return report.stoppedKeyCount() == 0 ? "0" : report.stoppedKeyCount() + ", see dlq list";
    }

    /** @param prefix distinguishes the columns of several sources */
    private static void addSourceColumns(OutputRow row, String prefix, StatusCollector.SourceStatus report) {
        row.with(
                prefix + "slot",
                report.slot()
                        .map(slot -> "%s, %s, WAL %s, %,d bytes not confirmed, %,d kept%s"
                                .formatted(
                                        slot.name(),
                                        slot.active() ? "active" : "NOT ACTIVE",
                                        slot.walStatus(),
                                        slot.lagBytes(),
                                        slot.retainedBytes(),
                                        slot.safeBytes()
                                                .map(", %,d left before it is in danger"::formatted)
                                                .orElse("")))
                        .orElse(formatAbsent(report.unknown(), StatusCollector.SLOT)));
        row.with(
                prefix + "position",
                report.position()
                        .map(position -> "written %,d ms ago%s"
                                .formatted(
                                        position.ageMs(),
                                        report.positionLagBytes()
                                                .map(", %,d bytes of log behind"::formatted)
                                                .orElse("")))
                        .orElse(formatAbsent(report.unknown(), StatusCollector.POSITION)));
        if (report.unknown().containsKey(StatusCollector.COMMANDS)) {
            row.with(prefix + "commands", formatAbsent(report.unknown(), StatusCollector.COMMANDS));
        } else if (!report.commands().isEmpty()) {
            row.with(
                    prefix + "commands",
                    report.commands().entrySet().stream()
                                    .map(count -> count.getValue() + " "
                                            + count.getKey().text())
                                    .collect(Collectors.joining(", "))
                            + "; " + report.dueCommands() + " of the pending are due");
        }
        if (report.unknown().containsKey(StatusCollector.PAUSES)) {
            row.with(prefix + "paused", formatAbsent(report.unknown(), StatusCollector.PAUSES));
        }
        report.pauses()
                .forEach((channel, pauses) -> row.with(
                        prefix + "paused " + channel,
                        pauses.stream()
                                .map(pause -> "%s (%s, %d waiting)"
                                        .formatted(pause.name(), pause.kind().text(), pause.rows()))
                                .collect(Collectors.joining(", "))));
    }

    private static String formatAbsent(Map<String, String> unknown, String item) {
        String why = unknown.get(item);
        return why == null ? "none" : "unknown: " + why;
    }

    /** The lag is an upper bound, so only 0 is exact. */
    private static String formatLag(long maxRecords) {
        return maxRecords == 0 ? "0 behind" : "at most " + maxRecords + " behind";
    }

    /** Global fields are at the top level. In the common case of a single source, its fields are repeated there. */
    private static OutputRow json(StatusCollector.StatusReport report, Map<String, EngineCheckResult> engines) {
        Map<String, String> unknown = new TreeMap<>(report.unknown());
        OutputRow json = new OutputRow();
        if (report.sources().size() == 1) {
            StatusCollector.SourceStatus source = report.sources().get(0);
            json.putAll(json(source, Objects.requireNonNull(engines.get(source.name()))));
            unknown.putAll(source.unknown());
        }
        List<?> sources = report.sources().stream()
                .map(source -> {
                    OutputRow perSource = new OutputRow().with("name", source.name());
                    perSource.putAll(json(source, Objects.requireNonNull(engines.get(source.name()))));
                    return perSource.with("unknown", source.unknown());
                })
                .toList();
        json.with("sources", sources);
        List<?> lags = report.lags().stream()
                .map(lag -> new OutputRow()
                        .with("reader", lag.reader())
                        .with("topic", lag.topic())
                        .with("mostRecords", lag.maxRecords()))
                .toList();
        json.with("lags", lags);
        json.with("deadLetters", report.deadLetters());
        json.with("haltedKeys", report.stoppedKeyCount());
        json.with("unknown", unknown);
        return json;
    }

    private static OutputRow json(StatusCollector.SourceStatus report, EngineCheckResult engine) {
        OutputRow json = new OutputRow();
        json.with(
                "slot",
                report.slot()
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
                report.position()
                        .map(position -> new OutputRow()
                                .with("ageMs", position.ageMs())
                                .with("lagBytes", report.positionLagBytes())
                                .with("record", position.json())));
        Map<String, Object> commands = new LinkedHashMap<>();
        report.commands().forEach((status, count) -> commands.put(status.text(), count));
        commands.put("due", report.dueCommands());
        json.with("commands", commands);
        List<OutputRow> pauses = new ArrayList<>();
        report.pauses()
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
