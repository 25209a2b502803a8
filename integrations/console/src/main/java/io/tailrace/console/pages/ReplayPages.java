package io.tailrace.console.pages;

import static io.tailrace.console.pages.ReplayCounts.count;
import static io.tailrace.console.pages.ReplayCounts.counts;
import static io.tailrace.console.pages.ReplayCounts.leftOut;
import static io.tailrace.console.web.Ui.when;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.h3;
import static j2html.TagCreator.li;
import static j2html.TagCreator.p;
import static j2html.TagCreator.progress;
import static j2html.TagCreator.section;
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
import io.tailrace.contract.SafeText;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.job.ReplayJob;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.replay.job.ReplaySelection;
import io.tailrace.operations.replay.job.ReturnedRow;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The console pages that list the replays of dead letters and show their progress, and the actions on them. */
public final class ReplayPages {

    private static final Snapshot.Pace PROGRESS = new Snapshot.Pace(Duration.ofSeconds(1), 10, Duration.ofSeconds(10));

    private static final Snapshot.Pace RETURNED_ROWS =
            new Snapshot.Pace(Duration.ofSeconds(3), 20, Duration.ofSeconds(15));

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
        routes.page("replay", new ReplayPreviewPage(backend, pages.jobs)::show);
        routes.page("replays", pages::replays);
        routes.action("replay", pages::start);
        routes.action("replay-stop", form -> act(form, pages.jobs::stop));
        routes.action("replay-continue", form -> act(form, pages.jobs::resume));
        routes.action("replay-retry", form -> act(form, pages.jobs::retry));
    }

    /** Starts one replay for each channel. A channel that refuses does not hold up the others. */
    private ActionResult start(Request form) {
        List<ReplaySelection> selections =
                split(form.required("selection")).map(ReplaySelection::parse).toList();
        boolean strict = form.parameter("strict").isPresent();
        String why = form.parameter("why").orElse("");
        List<String> started = new ArrayList<>();
        List<String> refusals = new ArrayList<>();
        for (ReplaySelection selection : selections) {
            try {
                started.add(jobs.start(selection, strict, form.user(), why).id());
            } catch (OperationFailedException refusal) {
                refusals.add("Nothing was changed in %s: %s.".formatted(selection.channel(), refusal.getMessage()));
            }
        }
        return new ActionResult(address(started), String.join(" ", refusals), refusals.isEmpty());
    }

    /** A success has no notice, because it would contradict the state once the replay has halted. */
    private static ActionResult act(Request form, BiFunction<String, String, ReplayJob> action) {
        List<String> shown = new ArrayList<>(
                form.parameter("replays").stream().flatMap(ReplayPages::split).toList());
        try {
            String changed = action.apply(form.required("id"), form.user()).id();
            if (!shown.contains(changed)) {
                shown.add(changed);
            }
            return new ActionResult(address(shown), "", true);
        } catch (OperationFailedException refusal) {
            return new ActionResult(address(shown), "Nothing was changed: " + refusal.getMessage() + ".", false);
        }
    }

    private static String address(List<String> ids) {
        return Ui.address("replays", Map.of("id", String.join(",", ids)));
    }

    private static Stream<String> split(String list) {
        return Stream.of(list.split(",")).distinct();
    }

    private Page replays(Visit visit) {
        // A running job counts as interrupted when it writes nothing.
        Supplier<List<ReplayJob>> read = backend.watch()
                .onChange(
                        List.of(backend.config().topicNames().operations()),
                        jobs::list,
                        all -> all.stream().noneMatch(job -> job.state() == ReplayJob.State.RUNNING));
        Snapshot<List<ReplayJob>> snapshot = backend.fromKafka(List.of("replays"), PROGRESS, read);
        Optional<String> id = visit.request().parameter("id");
        DomContent content = visit.show(
                snapshot,
                all -> id.isEmpty() ? table(visit, all) : each(split(id.get()).map(one -> find(visit, all, one))));
        return Page.live(id.isEmpty() ? "Replays" : "Replay progress", List.of("dlq", "replays"), content);
    }

    private DomContent find(Visit visit, List<ReplayJob> all, String id) {
        return all.stream()
                .filter(job -> job.id().equals(id))
                .findFirst()
                .map(job -> job(visit, job))
                .orElseGet(() -> Ui.empty("This replay is not listed yet, or is no longer kept."));
    }

    private static DomContent table(Visit visit, List<ReplayJob> jobs) {
        return Ui.table(
                List.of("Replay", "State", "Rows", "Started", "By", "Why"),
                jobs,
                ReplayJob::id,
                job -> List.of(
                        each(
                                Ui.link(job.selection().summary(), "replays", Map.of("id", job.id())),
                                div(job.selection().details(visit.zone())).withClass("sub")),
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

    private DomContent job(Visit visit, ReplayJob job) {
        ReplayJob.Progress rows = job.progress();
        // An action returns to all the replays that this page shows.
        Map<String, String> id =
                Map.of("id", job.id(), "replays", visit.request().required("id"));
        return Ui.item(job.id(), section())
                .with(
                        h2(job.selection().summary() + (job.request().strict() ? " (strict)" : "")),
                        p(job.selection().details(visit.zone())).withClass("muted"),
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
                        rows.cameBackIds().isEmpty() ? div() : returnedRows(visit, job, id),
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
                        links("Rows that wait", rows.waitingIds()))
                .withClass("replay");
    }

    private DomContent returnedRows(Visit visit, ReplayJob job, Map<String, String> fields) {
        ReplayJob.Progress progress = job.progress();
        Snapshot<List<ReturnedRow>> snapshot = backend.fromKafka(
                List.of("returned rows", job.id(), progress.cameBackIds()),
                RETURNED_ROWS,
                () -> jobs.returnedRows(job));
        List<ReturnedRow> rows = visit.read(snapshot).orElse(List.of());
        boolean canRetry = job.state() != ReplayJob.State.RUNNING
                && rows.stream().anyMatch(row -> row.state() == ReturnedRow.State.DEAD)
                && !areAllInvalid(visit, job);
        int listed = progress.cameBackIds().size();
        return div(
                        h3(
                                listed < progress.cameBack()
                                        ? "The last " + listed + " rows that came back"
                                        : "Rows that came back"),
                        visit.ageIfOld(snapshot),
                        Ui.table(
                                List.of("Row", "Error", "Now"),
                                rows,
                                row -> List.of(row.id(), row.source()),
                                row -> List.of(
                                        Ui.rowLink(row.id()),
                                        text(SafeText.singleLine(row.error())),
                                        stateOf(visit, job, row)),
                                "Not known yet."),
                        when(canRetry, visit.action("replay-retry", "Try these again", fields)))
                .withClass("returned");
    }

    /** Whether the dead letters that came back are known to be rows that no replay can mend. */
    private boolean areAllInvalid(Visit visit, ReplayJob job) {
        DeadLetterFilter returned =
                DeadLetterFilter.ofRows(Set.copyOf(job.progress().cameBackIds()));
        return backend.config().channels().contains(job.channel())
                && visit.tryRead(backend.letters(job.channel()))
                        .map(all -> all.list(returned))
                        .filter(letters ->
                                !letters.isEmpty() && letters.stream().noneMatch(LetterButtons::canReplay))
                        .isPresent();
    }

    private static DomContent stateOf(Visit visit, ReplayJob job, ReturnedRow row) {
        Tone tone = switch (row.state()) {
            case DEAD, AWAITS_LETTER -> Tone.BAD;
            case RETRYING, AMBIGUOUS -> Tone.WARN;
            case COMPLETED -> Tone.GOOD;
            case GONE -> Tone.MUTED;
        };
        Map<String, String> fields = Map.of(
                "id",
                row.id(),
                "source",
                row.source().orElse(""),
                "channel",
                job.channel(),
                "replays",
                visit.request().required("id"));
        return div(Ui.badge(tone, row.state().text()))
                .withClass("actions")
                .condWith(
                        row.state() == ReturnedRow.State.RETRYING
                                && !job.channel().equals(Topics.EVENTS),
                        visit.action("command-run-now", "Run now", fields));
    }

    private static String advice(ReplayJob job) {
        String next = " Continue takes only the remaining dead letters, without waiting for the last step.";
        return switch (job.state()) {
            case RUNNING -> "The next step follows when each waiting row has a result. You can close this page.";
            case DONE -> "No dead letter of this replay remains to be tried.";
            case CAME_BACK -> "A row failed again, so the replay stopped." + next;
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

    private static DomContent links(String title, List<String> ids) {
        return when(
                !ids.isEmpty(), each(h3(title), ul().with(ids.stream().map(id -> Ui.item(id, li(Ui.rowLink(id)))))));
    }
}
