package io.tailrace.console.pages;

import static j2html.TagCreator.dd;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.dt;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.li;
import static j2html.TagCreator.p;
import static j2html.TagCreator.progress;
import static j2html.TagCreator.text;
import static j2html.TagCreator.ul;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Routes.ActionResult;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.replay.job.ReplayJob;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.replay.job.ReplayPreview;
import io.tailrace.operations.replay.job.ReplaySelection;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The console pages that preview a replay of dead letters, list the replays, and show the progress of one. */
public final class ReplayPages {

    private static final Duration MAX_PREVIEW_AGE = Duration.ofSeconds(30);
    private static final Snapshot.Pace PREVIEW = new Snapshot.Pace(Duration.ofSeconds(10), 100, Duration.ofSeconds(20));
    private static final Snapshot.Pace PROGRESS = new Snapshot.Pace(Duration.ofSeconds(1), 10, Duration.ofSeconds(10));

    private final Backend backend;
    private final ReplayJobs jobs;

    private ReplayPages(Backend backend) {
        this.backend = backend;
        this.jobs = new ReplayJobs(backend.config(), backend.deadLetters(), backend.clock());
    }

    public static void register(Routes routes, Backend backend, boolean readOnly) {
        ReplayPages pages = new ReplayPages(backend);
        if (!readOnly) {
            pages.jobs.asServer();
        }
        backend.onClose(pages.jobs::close);
        routes.page("replay", pages::preview);
        routes.page("replays", pages::replays);
        routes.action("replay", form -> act(() -> pages.start(form)));
        routes.action("replay-stop", form -> act(() -> pages.jobs.stop(form.required("id"), form.user())));
        routes.action("replay-continue", form -> act(() -> pages.jobs.resume(form.required("id"), form.user())));
    }

    private ReplayJob start(Request form) {
        return jobs.start(
                ReplaySelection.parse(form.required("selection")),
                form.parameter("strict").isPresent(),
                form.user(),
                form.parameter("why").orElse(""));
    }

    /** A success has no notice, because it would contradict the state once the replay has halted. */
    private static ActionResult act(Supplier<ReplayJob> action) {
        try {
            return new ActionResult(
                    Ui.address("replays", Map.of("id", action.get().id())), "", true);
        } catch (OperationFailedException refusal) {
            return new ActionResult(
                    Ui.address("replays", Map.of()), "Nothing was changed: " + refusal.getMessage() + ".", false);
        }
    }

    private Page preview(Visit visit) {
        LetterQuery query = LetterQuery.of(visit.request());
        List<String> channels = query.channels(backend.config());
        Instant now = backend.clock().instant();
        List<String> command = query.filter(now).hasCriteria()
                ? query.command("dlq", "replay", "--steps")
                : query.command("dlq", "replay", "--steps", "--all");
        Snapshot<List<ReplayPreview>> snapshot = backend.fromScan(
                List.of("replay", query),
                PREVIEW,
                () -> channels.stream()
                        .map(channel -> jobs.preview(
                                channel, query.filter(backend.clock().instant())))
                        .toList());
        List<ReplayPreview> previews = visit.read(snapshot).orElse(List.of());
        if (previews.stream().noneMatch(preview -> preview.takenAt().isAfter(now.minus(MAX_PREVIEW_AGE)))) {
            return Page.live(
                    "Replay preview",
                    command,
                    p(text("Checking what a replay would do. "), Ui.link("Reload", "replay", query.parameters())));
        }
        return Page.still(
                "Replay preview",
                command,
                previews.stream().allMatch(ReplayPreview::isEmpty)
                        ? p("No dead letters match.")
                        : each(previews.stream()
                                .filter(preview -> !preview.isEmpty())
                                .map(preview -> preview(visit, query, preview))));
    }

    private static DomContent preview(Visit visit, LetterQuery query, ReplayPreview preview) {
        String channel = preview.selection().channel();
        int notInPlace = preview.late() + preview.maybeLate();
        DomContent strict = label(
                        input().withType("checkbox").withName("strict").withValue("true"),
                        text(" Strict: leave out rows that are or may be late (%s now)"
                                .formatted(Ui.number(notInPlace))))
                .withClass("choice");
        DomContent start = each(
                p(
                        "Fix the cause first. The replay goes in steps of 1, 10, 100 and then 500 rows, and stops when a row fails again."),
                when(
                        preview.firstStep() > 1,
                        p("Steps take whole keys, so the first has %s rows.".formatted(preview.firstStep()))),
                when(visit.readOnly(), p("This console is read-only. Use the command below.")),
                visit.action(
                        "replay",
                        "Start replay",
                        Map.of("selection", preview.selection().encode()),
                        strict,
                        Ui.field(visit.request(), "Why", "why")));
        return each(
                h2(preview.selection().summary()),
                p(Ui.link(
                        "Show these dead letters",
                        "letters",
                        query.with("channel", channel).parameters())),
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
                when(preview.hasWork(), start));
    }

    private Page replays(Visit visit) {
        // A running job counts as interrupted when it writes nothing.
        Supplier<List<ReplayJob>> read = backend.watch()
                .onChange(
                        backend.config().topicNames().operations(),
                        jobs::list,
                        all -> all.stream().noneMatch(job -> job.state() == ReplayJob.State.RUNNING));
        Snapshot<List<ReplayJob>> snapshot = backend.fromKafka(List.of("replays"), PROGRESS, read);
        Optional<String> id = visit.request().parameter("id");
        DomContent content = visit.show(
                snapshot,
                all -> id.isEmpty()
                        ? table(all)
                        : all.stream()
                                .filter(job -> job.id().equals(id.get()))
                                .findFirst()
                                .map(job -> job(visit, job))
                                .orElseGet(() -> p("This replay is not listed yet, or is no longer kept.")));
        return Page.live(id.isEmpty() ? "Replays" : "Replay progress", List.of("dlq", "replays"), content);
    }

    private static DomContent table(List<ReplayJob> jobs) {
        return Ui.table(
                List.of("Replay", "State", "Rows", "Started", "By", "Why"),
                jobs,
                job -> List.of(
                        Ui.link(job.selection().summary(), "replays", Map.of("id", job.id())),
                        badge(job),
                        text(summary(job.progress())),
                        Ui.time(job.startedAt()),
                        text(job.request().operator()),
                        text(job.request().why())),
                "No replays yet. Start one from a group of dead letters.");
    }

    private static String summary(ReplayJob.Progress rows) {
        return Ui.number(rows.succeeded()) + " of " + Ui.number(rows.total()) + " succeeded"
                + (rows.cameBack() == 0 ? "" : ", " + Ui.number(rows.cameBack()) + " came back");
    }

    private static DomContent job(Visit visit, ReplayJob job) {
        ReplayJob.Progress rows = job.progress();
        Map<String, String> id = Map.of("id", job.id());
        return each(
                p(job.selection().summary() + (job.request().strict() ? " (strict)" : "")),
                Ui.notice(tone(job), badge(job), text(" " + advice(job))),
                progress()
                        .attr("aria-label", "Rows with a result")
                        .attr("max", rows.total())
                        .attr("value", rows.total() - rows.remaining() - rows.waiting())
                        .condAttr(job.state() == ReplayJob.State.RUNNING, "data-running", ""),
                counts(
                        count("Succeeded", rows.succeeded(), Tone.GOOD, ""),
                        count("Came back", rows.cameBack(), Tone.BAD, ""),
                        count("Waiting", rows.waiting(), Tone.MUTED, ""),
                        when(
                                rows.unconfirmed() > 0,
                                count(
                                        "Unconfirmed",
                                        rows.unconfirmed(),
                                        Tone.WARN,
                                        "Cancelled, deleted or no longer watched.")),
                        count("Left out", rows.leftOutCount(), Tone.WARN, ""),
                        count("Remaining", rows.remaining(), Tone.MUTED, "")),
                when(job.state() == ReplayJob.State.RUNNING, visit.action("replay-stop", "Stop", id)),
                when(job.state().canContinue(), visit.action("replay-continue", "Continue", id)),
                dl(
                        Ui.fact(
                                "Started",
                                each(
                                        Ui.time(job.startedAt()),
                                        text(" by " + job.request().operator()))),
                        Ui.fact("Counted", Ui.time(job.updatedAt())),
                        when(
                                !job.request().why().isEmpty(),
                                Ui.fact("Why", text(job.request().why())))),
                leftOut(rows.leftOut()),
                links("Rows that came back", rows.cameBackIds()),
                links("Rows that wait", rows.waitingIds()));
    }

    private static String advice(ReplayJob job) {
        String next = " Continue goes on with the remaining dead letters, and does not wait for the last step.";
        return switch (job.state()) {
            case RUNNING -> "The next step follows when each waiting row has a result. You can close this page.";
            case DONE -> "No dead letter of this replay remains to be tried.";
            case CAME_BACK -> "A replayed row has failed again. Open it and fix the cause." + next;
            case STOPPED -> "The replay was " + job.detail() + ". Rows already replayed still run." + next;
            case FAILED -> job.detail() + ". Fix the cause and continue.";
            case INTERRUPTED -> "Its process has ended or does not report. Continuing replays no row twice.";
        };
    }

    private static DomContent badge(ReplayJob job) {
        return Ui.badge(tone(job), job.state().text().replace('-', ' '));
    }

    private static Tone tone(ReplayJob job) {
        return switch (job.state()) {
            case RUNNING -> Tone.GOOD;
            case DONE -> job.progress().succeeded() == job.progress().total() ? Tone.GOOD : Tone.WARN;
            case STOPPED, INTERRUPTED -> Tone.WARN;
            case CAME_BACK, FAILED -> Tone.BAD;
        };
    }

    private static DomContent counts(DomContent... counts) {
        return dl(counts).withClass("counts");
    }

    /** A count of zero has no colour. */
    private static DomContent count(String name, int rows, Tone tone, String meaning) {
        return div(dt(name), dd(Ui.number(rows)), when(!meaning.isEmpty(), dd(meaning)))
                .withClasses("card", (rows == 0 ? Tone.MUTED : tone).cssClass());
    }

    private static DomContent leftOut(Map<String, Integer> counts) {
        return when(
                !counts.isEmpty(),
                Ui.table(
                        List.of("Rows", "Not replayed because"),
                        counts.entrySet(),
                        cause -> List.of(text(Ui.number(cause.getValue())), text(cause.getKey())),
                        ""));
    }

    private static DomContent links(String title, List<String> ids) {
        return when(!ids.isEmpty(), each(h2(title), ul().with(ids.stream().map(id -> li(Ui.rowLink(id))))));
    }

    private static DomContent when(boolean condition, DomContent content) {
        return condition ? content : text("");
    }
}
