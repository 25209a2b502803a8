package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.RowState;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.search.Story;
import io.tailrace.operations.search.StuckRow;
import io.tailrace.operations.trace.RowTrace;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code trace} verb, which prints the story of a key, a row, a correlation id or a trace id. */
@Command(
        name = "trace",
        description = {
            "Show what happened to an ordering key or id, and what is stuck.",
            "Shows the matching events and commands and all rows that they caused. Searches the last 24"
                    + " hours unless --since is given; a row id is found at any age. Exits with 1 if nothing is"
                    + " found. A search for anything but a row id also exits with 1 if a server cannot be read."
        },
        footer = {
            "  tailrace trace customer-4711 --since 7d",
            "  tailrace trace 0190b7a0-0000-7000-8000-000000000001 --payload"
        })
public final class TraceVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final TimeWindowOptions times = new TimeWindowOptions();

    @Mixin
    private final SearchOptions search = new SearchOptions();

    @Mixin
    final WatchOption watch = new WatchOption();

    @Parameters(paramLabel = "<text>", description = "An ordering key, row id, correlation id or trace id.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private String text;

    @Option(
            names = "--payload",
            description = "For a row id, also print the payload, all headers and the full errors, with secrets"
                    + " redacted.")
    private boolean payload;

    @Override
    public Integer call() {
        if (TypedText.trim(text).isEmpty()) {
            throw new VerbFailedException(
                    "the text is empty: give an ordering key, a row id, a correlation id or a trace id");
        }
        TimeWindow window = times.window();
        Story story = search.run(config.readForPartialResults(), rows -> rows.find(text, window, payload));
        story.coverage().gaps().forEach(gap -> err().println(SafeText.singleLine(gap)));
        if (story.lines().isEmpty()) {
            throw new VerbFailedException(whyEmpty(story));
        }
        if (output.isJson()) {
            output.printJson(toJson(story));
        } else {
            new StoryPrinter(output, story).print();
            story.coverage().olderUntil().ifPresent(this::printOlder);
        }
        // Scripts rely on 0 for a row that its id has found. They learn of a failed server from the gaps.
        return story.coverage().lacksServer() && story.row().isEmpty() ? ExitCodes.FAILED : ExitCodes.OK;
    }

    private void printOlder(Instant end) {
        List<String> call = new ArrayList<>(List.of("trace"));
        given("--since").ifPresent(call::add);
        call.add("--until=" + end);
        call.addAll(text.startsWith("-") ? List.of("--", text) : List.of(text));
        err().println("To see the older rows: " + SafeText.singleLine(ShellText.commandLine(ProgramName.get(), call)));
    }

    /** Returns an option as it was typed. */
    private Optional<String> given(String option) {
        return Optional.ofNullable(spec.commandLine().getParseResult().matchedOption(option))
                .map(matched -> option + "=" + matched.originalStringValues().getFirst());
    }

    private String whyEmpty(Story story) {
        String wanted = SafeText.of(story.text());
        if (!story.asTenant().equals(Story.AsTenant.NOTHING)) {
            return "'%s' is a tenant, but trace searches for one ordering key or id. %s"
                    .formatted(wanted, listsOfTenant(story));
        }
        if (!story.coverage().gaps().isEmpty()) {
            return ("could not look everywhere for '%s', so matching rows may exist: fix the causes"
                            + " above, and try again")
                    .formatted(wanted);
        }
        String next = story.similarKeys().isEmpty()
                ? "To look further back, use --since, as in --since 7d."
                : story.similarKeys().stream()
                        .map(SafeText::of)
                        .collect(Collectors.joining(", ", "These ordering keys contain the text: ", ""));
        return "'%s' was not found as an ordering key, row id, correlation id or trace id. %s %s"
                .formatted(wanted, story.coverage().describe(ZoneId.systemDefault()), next);
    }

    private String listsOfTenant(Story story) {
        String tenant = "--tenant=" + story.text();
        List<String> advice = new ArrayList<>();
        if (story.asTenant().hasRows()) {
            List<String> rows = new ArrayList<>(List.of("rows", tenant));
            given("--since").ifPresent(rows::add);
            given("--until").ifPresent(rows::add);
            advice.add("`%s` lists its rows.".formatted(ShellText.commandLine(ProgramName.get(), rows)));
        }
        if (story.asTenant().hasDeadLetters()) {
            advice.add("`%s` lists its dead letters."
                    .formatted(ShellText.commandLine(ProgramName.get(), List.of("dlq", "list", tenant))));
        }
        return String.join(" ", advice);
    }

    private static OutputRow toJson(Story story) {
        Story.Coverage coverage = story.coverage();
        return new OutputRow()
                .with(
                        "rows",
                        story.row().stream()
                                .flatMap(trace -> trace.rows().stream())
                                .map(TraceVerb::toJson)
                                .toList())
                .with("gaps", coverage.gaps())
                .with("verdict", story.verdict())
                .with("stuck", story.troubles().stream().map(TraceVerb::toJson).toList())
                .with(
                        "story",
                        story.lines().stream()
                                .map(line -> toJson(line, story.readAt()))
                                .toList())
                .with("searched", coverage.window().map(SearchOptions::toJson))
                .with("complete", coverage.isWhole())
                .with(
                        "notes",
                        Stream.concat(coverage.cuts().stream(), coverage.notes().stream())
                                .toList());
    }

    private static OutputRow toJson(StuckRow trouble) {
        return new OutputRow()
                .with("id", trouble.line().id())
                .with("of", trouble.line().delivery().channel())
                .with("cause", trouble.error())
                .with("remedy", trouble.remedy())
                .with("command", trouble.command());
    }

    private static OutputRow toJson(Story.Line line, Instant now) {
        OutputRow json = new OutputRow()
                .with("depth", line.depth())
                .with("id", line.id())
                .with("source", line.row().source())
                .with("name", line.row().name())
                .with("key", line.row().key())
                .with("tenant", tenantOf(line.row()))
                .with("writtenAt", line.start().map(Instant::toString))
                .with("durationMs", line.duration(now).map(Duration::toMillis));
        json.putAll(toJson(line.delivery()));
        return json;
    }

    private static OutputRow toJson(RowTrace.Row row) {
        return new OutputRow()
                .with("source", row.source())
                .with("name", row.name())
                .with("key", row.key())
                .with("tenant", tenantOf(row))
                .with("headers", row.headers())
                .with("payload", row.payload())
                .with(
                        "deliveries",
                        row.deliveries().stream().map(TraceVerb::toJson).toList());
    }

    private static Optional<String> tenantOf(RowTrace.Row row) {
        return Optional.ofNullable(row.headers().get(HeaderName.CE_TENANTID.key()));
    }

    private static OutputRow toJson(RowTrace.Delivery delivery) {
        return KeysVerb.withProgress(new OutputRow().with("of", delivery.channel()), delivery.progress())
                .with("state", releasedState(delivery).text())
                .with("head", delivery.queue().map(key -> key.head().id()))
                .with(
                        "headReason",
                        delivery.queue().map(key -> key.head().progress().summary()))
                .with(
                        "steps",
                        delivery.steps().stream()
                                .map(step -> Map.of("at", step.at().toString(), "text", step.text()))
                                .toList());
    }

    /** Scripts know a discarded row by the state in which the discard leaves it. Its {@code reason} names the discard. */
    private static RowState releasedState(RowTrace.Delivery delivery) {
        return switch (delivery.progress().state()) {
            case DISCARDED -> delivery.channel().equals(Topics.EVENTS) ? RowState.PASSED : RowState.CANCELLED;
            case UNSENT -> RowState.UNRECORDED;
            default -> delivery.progress().state();
        };
    }
}
