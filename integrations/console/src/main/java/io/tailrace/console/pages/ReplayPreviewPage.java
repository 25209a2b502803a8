package io.tailrace.console.pages;

import static io.tailrace.console.pages.ReplayCounts.count;
import static io.tailrace.console.pages.ReplayCounts.counts;
import static io.tailrace.console.pages.ReplayCounts.leftOut;
import static io.tailrace.console.web.Ui.when;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.p;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Plural;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.replay.job.ReplayPreview;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The console page that says what a replay would do in each channel, and has the form that starts it. */
record ReplayPreviewPage(Backend backend, ReplayJobs jobs) {

    private static final String TITLE = "Replay preview";
    private static final Duration MAX_AGE = Duration.ofSeconds(30);
    private static final Snapshot.Pace PACE = new Snapshot.Pace(Duration.ofSeconds(10), 100, Duration.ofSeconds(20));

    private record Previews(List<ReplayPreview> channels, Instant finishedAt) {}

    Page show(Visit visit) {
        Request request = visit.request();
        LetterQuery query = LetterQuery.of(request);
        List<String> channels = query.channels(backend);
        Instant now = backend.clock().instant();
        TimeFields times = new TimeFields(request, now);
        LetterSelection selection = LetterSelection.read(backend, visit, times);
        Optional<String> objection = selection.objection();
        if (objection.isPresent()) {
            return DeadLetterPages.refusal(backend, visit, TITLE, objection.get());
        }
        boolean isTicked = query.ticks().isPresent();
        DomContent back = when(isTicked, LetterSelection.backToList(query.listAddress()));
        if (isTicked && selection.letters().isEmpty()) {
            return Page.still(TITLE, List.of(), Ui.empty(selection.emptyMessage()), back);
        }
        List<List<String>> commands = isTicked || selection.filter().hasCriteria()
                ? selection.commands(times, "dlq", "replay", "--steps")
                : List.of(query.command("dlq", "replay", "--steps", "--all"));
        Snapshot<Previews> snapshot = isTicked
                ? ofTicked(selection)
                : backend.fromScan(
                        List.of("replay", query, channels, visit.zone()), PACE, () -> read(request, channels));
        return visit.read(snapshot)
                .filter(previews -> previews.finishedAt().isAfter(now.minus(MAX_AGE)))
                .map(previews -> Page.still(
                        TITLE,
                        List.of(),
                        selection.missingTicks(),
                        invalidRows(selection),
                        content(visit, query, previews.channels()),
                        new LetterTable(backend.config(), selection).chosen(),
                        back))
                .orElseGet(() -> Page.live(
                        TITLE,
                        List.of(),
                        p(text("Checking what a replay would do. "), Ui.link("Reload", "replay", query.parameters()))))
                .withCommands(commands);
    }

    /** Reads the times again, because the snapshot outlives the request, and an age counts from now. */
    private Previews read(Request request, List<String> channels) {
        TimeWindow window = new TimeFields(request, backend.clock().instant()).requireWindow();
        return new Previews(
                jobs.preview(channels, LetterQuery.of(request).filter(window)),
                backend.clock().instant());
    }

    /** Gives each channel a filter with only its own ids. */
    private Snapshot<Previews> ofTicked(LetterSelection selection) {
        Map<String, DeadLetterFilter> filters = new LinkedHashMap<>();
        selection.byChannel().forEach((channel, letters) -> filters.put(channel, DeadLetterFilter.of(letters)));
        return backend.fromScan(List.of("replay", filters), PACE, () -> {
            List<ReplayPreview> previews = new ArrayList<>();
            filters.forEach((channel, filter) -> previews.addAll(jobs.preview(List.of(channel), filter)));
            return new Previews(previews, backend.clock().instant());
        });
    }

    private static DomContent invalidRows(LetterSelection selection) {
        int count = selection.groups().stream()
                .filter(group -> !LetterButtons.canReplay(group.latest()))
                .mapToInt(Group::count)
                .sum();
        return div(when(
                count > 0,
                Ui.notice(
                        Tone.WARN,
                        text(
                                "The selection has %s, which a replay cannot mend. One that fails again stops the replay of its channel, so discard such rows first."
                                        .formatted(Plural.of(count, "invalid row"))))));
    }

    private static DomContent content(Visit visit, LetterQuery query, List<ReplayPreview> previews) {
        if (previews.isEmpty()) {
            return Ui.empty("No dead letters match.");
        }
        List<ReplayPreview> withWork =
                previews.stream().filter(ReplayPreview::hasWork).toList();
        return each(
                each(previews, preview -> channel(visit, query, preview)),
                when(!withWork.isEmpty(), start(visit, withWork)));
    }

    private static DomContent start(Visit visit, List<ReplayPreview> previews) {
        int notInPlace = previews.stream()
                .mapToInt(preview -> preview.late() + preview.maybeLate())
                .sum();
        String selections =
                previews.stream().map(preview -> preview.selection().encode()).collect(Collectors.joining(","));
        DomContent strict = label(
                        input().withType("checkbox").withName("strict").withValue("true"),
                        text(" Strict: leave out rows that are or may be late (%s now)"
                                .formatted(Ui.number(notInPlace))))
                .withClass("choice");
        return div(
                        h2("Fix the cause first"),
                        p("The replay goes in steps of 1, 10, 100 and then 500 rows, and stops when a row fails again."
                                + (previews.size() > 1
                                        ? " The channels run side by side, and each stops on its own."
                                        : "")),
                        when(visit.readOnly(), p("This console is read-only. Use the command below.")),
                        visit.action(
                                "replay",
                                "Start replay",
                                Map.of("selection", selections),
                                strict,
                                Ui.field(visit.request(), "Why", "why")))
                .withClasses("card", "decision");
    }

    private static DomContent channel(Visit visit, LetterQuery query, ReplayPreview preview) {
        String channel = preview.selection().channel();
        String details = preview.selection().details(visit.zone());
        // Ticked dead letters are listed on this page.
        boolean hasLink = query.ticks().isEmpty();
        return each(
                h2(preview.selection().summary()),
                p(
                                text(details),
                                when(hasLink && !details.isEmpty(), text(" · ")),
                                when(
                                        hasLink,
                                        Ui.link(
                                                "Show these dead letters",
                                                "letters",
                                                query.with("channel", channel).parameters())))
                        .withClass("muted"),
                counts(
                        count("In place", preview.inPlace(), Tone.GOOD, "No newer row of their key was delivered."),
                        count("Late", preview.late(), Tone.WARN, "Newer rows of their key were already delivered."),
                        when(
                                preview.maybeLate() > 0,
                                count(
                                        "May be late",
                                        preview.maybeLate(),
                                        Tone.WARN,
                                        "Newer rows are not counted for subscriptions, or when the scan is incomplete.")),
                        when(
                                preview.finished() > 0,
                                count(
                                        "Already finished",
                                        preview.finished(),
                                        Tone.MUTED,
                                        "Only their dead letters are removed.")),
                        count(
                                "Cannot be replayed",
                                preview.leftOut().values().stream()
                                        .mapToInt(rows -> rows)
                                        .sum(),
                                Tone.BAD,
                                "")),
                leftOut(preview.leftOut()),
                when(
                        preview.overtaking() > 0,
                        Ui.notice(
                                Tone.WARN,
                                text(
                                        "%s of these would overtake an older dead letter of the same key, or wait if it stops the key. Replay or discard the older ones first."
                                                .formatted(Ui.number(preview.overtaking()))))),
                when(
                        preview.firstStep() > 1,
                        p("Steps take whole keys, so the first has %s rows.".formatted(preview.firstStep()))));
    }
}
