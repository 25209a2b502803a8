package io.tailrace.cli.verbs.recover;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.Durations;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.EngineOperations;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.operations.CopyGuard;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.EventResender;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.MissedRows;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code verify} verb, which holds the tables against the topics and accounts for each row of a time window. */
@Command(
        name = "verify",
        description = {
            "Compare the tables with the topics, and list missing or duplicated rows.",
            "Safe while the parts run. Exits with 1 if a row is wrong, and otherwise with 3 if the check"
                    + " was incomplete."
        },
        footer = {
            "  tailrace verify --since 1h",
            "  tailrace verify --since 2030-01-01 -o json | jq '.sources[].findings'",
            "  tailrace verify --since 1h --resend --why 'topic was recreated'",
            "  tailrace verify --since 1h --accept doubled --why 'consumers were told'"
        })
public final class VerifyVerb extends Verb.WithOutput {

    /** The verdicts that an operator can accept. */
    enum Wrong {
        MISSING,
        DOUBLED
    }

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Option(
            names = "--since",
            paramLabel = "<time>",
            defaultValue = "1h",
            converter = TimeWindowOptions.TimeConverter.class,
            description =
                    "Rows inserted, captured or delivered since an instant, a date or an age (default: 1h). Commands"
                            + " and inbox rows that wait or are dead are judged whatever their age.")
    private Instant since = Instant.EPOCH;

    @Option(
            names = "--until",
            paramLabel = "<time>",
            converter = TimeWindowOptions.TimeConverter.class,
            description = "Only rows before this time. The topics are still read to their ends.")
    private Instant until = Instant.MAX;

    @Option(
            names = "--wait",
            paramLabel = "<duration>",
            defaultValue = "30",
            description =
                    "How long to wait for an engine that is behind, such as 2m. A number alone is seconds (default: 30).")
    private String wait = "";

    @Option(
            names = "--scan",
            description =
                    "Scan whole tables for uncaptured or unfinished rows that no index finds. By default, only 256 MiB"
                            + " of each table are scanned for them.")
    private boolean scan;

    @Option(
            names = "--also-topic",
            paramLabel = "<topic>",
            description = "A further destination to search for events without an audit record; may be repeated.")
    private List<String> alsoTopics = List.of();

    @Option(
            names = "--resend",
            description = "Resend the events that are missing from a destination, with their original ids.")
    private boolean resend;

    @Option(
            names = "--accept",
            paramLabel = "<verdict>",
            description = "missing or doubled: record that these rows stay as they are, and report them no more.")
    private @Nullable Wrong accept;

    @Mixin
    private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() {
        checkOptions();
        TailraceConfig all = readConfig();
        VerifyRequest request = new VerifyRequest(
                new TimeWindow(since, until),
                new RecordedRules(all).routesOrOwn(),
                Set.copyOf(alsoTopics),
                patience().orElseThrow(),
                scan ? Long.MAX_VALUE : VerifyRequest.DEFAULT_SCAN_BYTES);
        List<VerifyReport> reports =
                all.eachSource().stream().map(source -> verify(source, request)).toList();
        new VerifyPrinter(output, config.hasSeveralSources(), repeatedOptions()).print(reports);
        if (reports.stream().anyMatch(report -> !report.findings().isEmpty())) {
            return ExitCodes.FAILED;
        }
        return reports.stream().allMatch(VerifyReport::isClean) ? ExitCodes.OK : ExitCodes.REFUSED;
    }

    private Optional<Duration> patience() {
        return Durations.tryParse(wait.matches("[0-9]+") ? wait + "s" : wait);
    }

    private void checkOptions() {
        if (!since.isBefore(until) || since.isAfter(Clock.systemUTC().instant())) {
            throw new UsageError("--since (%s) must be in the past, and before --until".formatted(since));
        }
        if (patience().isEmpty()) {
            throw new UsageError("--wait must be 0 or more seconds, or a duration such as 2m");
        }
        if (resend && accept != null) {
            throw new UsageError("give either --resend or --accept");
        }
        alsoTopics.stream().filter(topic -> !Topics.isLegal(topic)).findFirst().ifPresent(topic -> {
            throw new UsageError("--also-topic '%s' is not a topic name".formatted(topic));
        });
    }

    /** Exit code 1 must mean that a row is wrong, so a server that does not answer is a refusal here. */
    private TailraceConfig readConfig() {
        try {
            return Discovery.RUNNING.completeForVerb(config.readAndProbe(ServerProbe.KAFKA, ServerProbe.POSTGRES));
        } catch (VerbFailedException | OperationFailedException e) {
            throw new StartRefused(e.getMessage() + KafkaErrors.advice(e));
        }
    }

    private VerifyReport verify(TailraceConfig source, VerifyRequest request) {
        Verifier verifier = new Verifier(
                source,
                Clock.systemUTC(),
                line -> {
                    err().println(line);
                    err().flush();
                },
                () -> engineRefusal(source));
        VerifyRecords records = new VerifyRecords(source);
        if (resend || accept != null) {
            refuseCopy(source);
        }
        if (resend) {
            resend(source, () -> verifier.run(request));
        } else if (accept != null) {
            accept(source, records, verifier.run(request), accept == Wrong.MISSING ? Verdict.MISSING : Verdict.DOUBLED);
        }
        Optional<VerifyRecords.State> state = readState(records);
        VerifyReport report = verifier.run(request);
        state.filter(_ -> CopyGuard.doubt(source).isEmpty()).ifPresent(each -> settle(records, each, report));
        return report;
    }

    /** It only shortens the wait and names the cause, so a verification goes on without it. */
    private static Optional<String> engineRefusal(TailraceConfig source) {
        try {
            return new EngineOperations(source).firstRefusal();
        } catch (StartRefused e) {
            return Optional.ofNullable(e.getMessage());
        } catch (SQLException | KafkaException _) {
            return Optional.empty();
        }
    }

    private void resend(TailraceConfig source, Supplier<VerifyReport> verification) {
        try (LoggedAction log = new LoggedAction(spec, source);
                EventResender resender = new EventResender(source)) {
            EventResender.Resent resent = resender.run(verification);
            String result = "events sent again: %s".formatted(resent.sent())
                    + (resent.notRetained() == 0
                            ? ""
                            : "; no longer in the raw topic: %s".formatted(resent.notRetained()));
            log.complete(result);
            err().println(result);
        }
    }

    private void accept(TailraceConfig source, VerifyRecords records, VerifyReport report, Verdict verdict) {
        List<Finding> findings = report.findings().stream()
                .filter(each -> each.verdict() == verdict && each.canBeAccepted())
                .toList();
        try (LoggedAction log = new LoggedAction(spec, source)) {
            records.accept(findings, operator.by);
            int repairs = verdict == Verdict.MISSING ? new MissedRows(source).accept(report, operator.by) : 0;
            String result = "%s rows accepted: %s".formatted(verdict.text(), findings.size())
                    + (repairs == 0 ? "" : "; repairs of moved tables accepted: " + repairs);
            log.complete(result);
            err().println(result);
        }
    }

    private Optional<VerifyRecords.State> readState(VerifyRecords records) {
        try {
            return Optional.of(records.read());
        } catch (KafkaException _) {
            // The verification reads the same topic, and reports what is wrong with it.
            return Optional.empty();
        }
    }

    private void settle(VerifyRecords records, VerifyRecords.State state, VerifyReport report) {
        boolean acceptsUnjudged = accept == Wrong.MISSING;
        try {
            state.alarm()
                    .ifPresent(alarm -> tell(
                            "upkeep has found wrong rows in " + String.join(" and ", new TreeSet<>(alarm.channels())),
                            alarm.since(),
                            records.endIfMended(alarm, report, acceptsUnjudged)));
            state.backlog()
                    .ifPresent(backlog -> tell(
                            "upkeep has left out the rows of an outage",
                            backlog.since(),
                            records.endIfCovered(backlog, report, acceptsUnjudged)));
        } catch (KafkaException e) {
            err().println("upkeep's alert could not be ended: " + e.getMessage() + KafkaErrors.advice(e));
        }
    }

    private void tell(String cause, Instant from, boolean hasEnded) {
        err().println(ProgramName.substitute(
                hasEnded
                        ? cause + "; this run has settled that, so the alert ends at upkeep's next pass"
                        : "%s; its alert stays until none of them is wrong, unread or unknown in: tailrace verify --since %s%nIf they can no longer be judged, add --accept missing"
                                .formatted(cause, from)));
    }

    /** The options with which a remedy meets the same rows. An age would have moved on by then. */
    private String repeatedOptions() {
        return "--since " + since.truncatedTo(ChronoUnit.SECONDS)
                + (until.equals(Instant.MAX) ? "" : " --until " + until)
                + (scan ? " --scan" : "")
                + alsoTopics.stream().map(topic -> " --also-topic " + topic).collect(Collectors.joining());
    }
}
