package io.tailrace.cli.verbs;

import io.tailrace.cli.config.Server;
import io.tailrace.cli.config.SomeSourcesOption;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.operations.status.Status;
import java.sql.SQLException;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
            "Exits with 1 if a value cannot be read or an engine would refuse to start."
        })
public final class StatusVerb extends Verb.WithOutput {

    @Mixin
    private final SomeSourcesOption config = new SomeSourcesOption();

    @Override
    public Integer call() {

        TailraceConfig read = config.read();

        Status.Report seen = new Status(read, Clock.systemUTC())
                .look(one -> config.problem(Server.POSTGRES, one), config.problem(Server.KAFKA, read));
        Map<String, Engine> engines = engines(read, seen);
        boolean refused =
                engines.values().stream().anyMatch(engine -> !engine.refusals().isEmpty());
        if (output.isJson()) {
            output.json(json(seen, engines));
        } else {
            output.one(row(seen, engines));
            engines.forEach((name, engine) -> engine.refusals()
                    .forEach(refusal ->
                            err().println("The engine of source %s is refused: %s".formatted(name, refusal))));
            seen.problems().forEach(problem -> err().println(problem));
        }
        return seen.problems().isEmpty() && !refused ? Exit.DONE : Exit.FAILED;
    }

    /**
     * The result of checking whether an engine would start. The components are JSON fields.
     *
     * @param unknown why the check could not run; empty if it ran
     */
    private record Engine(List<String> refusals, String unknown) {

        String words() {
            if (!refusals.isEmpty()) {
                return "REFUSED, see below";
            }
            return unknown.isEmpty() ? "not refused" : "unknown: " + unknown;
        }
    }

    /** Returns the result for each source name. */
    private static Map<String, Engine> engines(TailraceConfig config, Status.Report seen) {
        Map<String, Engine> engines = new LinkedHashMap<>();
        for (TailraceConfig one : config.eachSource()) {
            String name = one.source().name();
            boolean answered = seen.sources().stream()
                    .filter(source -> source.name().equals(name))
                    .noneMatch(source -> source.unknown().containsKey(Status.SLOT)
                            || source.unknown().containsKey(Status.POSITION));
            engines.put(name, answered ? engine(one) : new Engine(List.of(), "slot or position could not be read"));
        }
        return engines;
    }

    private static Engine engine(TailraceConfig config) {
        try {
            return new Engine(new EngineOperations(config).refusals(), "");
        } catch (SQLException | KafkaException | StartRefused notSeen) {
            // The operator's role may lack the privilege to open a replication connection.
            return new Engine(List.of(), String.valueOf(notSeen.getMessage()));
        }
    }

    private static Row row(Status.Report seen, Map<String, Engine> engines) {
        Row row = new Row();
        boolean several = seen.sources().size() > 1;
        seen.sources().forEach(source -> {
            String prefix = several ? source.name() + " " : "";
            ofSource(row, prefix, source);
            row.with(
                    prefix + "engine",
                    Objects.requireNonNull(engines.get(source.name())).words());
        });
        for (String what : List.of(Status.LAGS, Status.DEAD_LETTERS)) {
            if (seen.unknown().containsKey(what)) {
                row.with(what, absent(seen.unknown(), what));
            }
        }
        seen.lags().forEach(lag -> row.with(lag.reader() + " " + lag.topic(), behind(lag.mostRecords())));
        seen.deadLetters()
                .forEach((x, reasons) -> row.with(
                        "dead " + x,
                        reasons.isEmpty()
                                ? "0"
                                : reasons.entrySet().stream()
                                        .map(reason -> reason.getValue() + " " + reason.getKey())
                                        .collect(Collectors.joining(", "))));
        row.with("halted keys", halted(seen));
        return row;
    }

    private static String halted(Status.Report seen) {
        String unknown = seen.unknown().get(Status.HALTED_KEYS);
        if (unknown != null) {
            return "unknown: " + unknown;
        }
        return seen.haltedKeys() == 0 ? "0" : seen.haltedKeys() + ", see dlq list";
    }

    /** @param prefix distinguishes the columns of several sources */
    private static void ofSource(Row row, String prefix, Status.OfSource seen) {
        row.with(
                prefix + "slot",
                seen.slot()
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
                        .orElse(absent(seen.unknown(), Status.SLOT)));
        row.with(
                prefix + "position",
                seen.position()
                        .map(position -> "written %,d ms ago%s"
                                .formatted(
                                        position.ageMs(),
                                        seen.positionLagBytes()
                                                .map(", %,d bytes of log behind"::formatted)
                                                .orElse("")))
                        .orElse(absent(seen.unknown(), Status.POSITION)));
        if (seen.unknown().containsKey(Status.COMMANDS)) {
            row.with(prefix + "commands", absent(seen.unknown(), Status.COMMANDS));
        } else if (!seen.commands().isEmpty()) {
            row.with(
                    prefix + "commands",
                    seen.commands().entrySet().stream()
                                    .map(count -> count.getValue() + " "
                                            + count.getKey().text())
                                    .collect(Collectors.joining(", "))
                            + "; " + seen.dueCommands() + " of the pending are due");
        }
    }

    private static String absent(Map<String, String> unknown, String what) {
        String why = unknown.get(what);
        return why == null ? "none" : "unknown: " + why;
    }

    /** The lag is an upper bound, so only 0 is exact. */
    private static String behind(long mostRecords) {
        return mostRecords == 0 ? "0 behind" : "at most " + mostRecords + " behind";
    }

    /** Global fields are at the top level. In the common case of a single source, its fields are repeated there. */
    private static Row json(Status.Report seen, Map<String, Engine> engines) {
        Map<String, String> unknown = new TreeMap<>(seen.unknown());
        Row json = new Row();
        if (seen.sources().size() == 1) {
            Status.OfSource source = seen.sources().get(0);
            json.putAll(json(source, Objects.requireNonNull(engines.get(source.name()))));
            unknown.putAll(source.unknown());
        }
        List<?> sources = seen.sources().stream()
                .map(source -> {
                    Row one = new Row().with("name", source.name());
                    one.putAll(json(source, Objects.requireNonNull(engines.get(source.name()))));
                    return one.with("unknown", source.unknown());
                })
                .toList();
        json.with("sources", sources);
        List<?> lags = seen.lags().stream()
                .map(lag -> new Row()
                        .with("reader", lag.reader())
                        .with("topic", lag.topic())
                        .with("mostRecords", lag.mostRecords()))
                .toList();
        json.with("lags", lags);
        json.with("deadLetters", seen.deadLetters());
        json.with("haltedKeys", seen.haltedKeys());
        json.with("unknown", unknown);
        json.with("problems", seen.problems());
        return json;
    }

    private static Row json(Status.OfSource seen, Engine engine) {
        Row json = new Row();
        json.with(
                "slot",
                seen.slot()
                        .map(slot -> new Row()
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
                seen.position()
                        .map(position -> new Row()
                                .with("ageMs", position.ageMs())
                                .with("lagBytes", seen.positionLagBytes())
                                .with("record", position.json())));
        Map<String, Object> commands = new LinkedHashMap<>();
        seen.commands().forEach((status, count) -> commands.put(status.text(), count));
        commands.put("due", seen.dueCommands());
        json.with("commands", commands);
        json.with("engine", engine);
        return json;
    }
}
