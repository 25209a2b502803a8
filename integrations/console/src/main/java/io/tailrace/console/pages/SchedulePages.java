package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.code;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.p;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.timing.Timing;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.schedule.OccurrenceInfo;
import io.tailrace.operations.schedule.ScheduleAdmin;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.schedule.ScheduleText;
import io.tailrace.operations.schedule.ScheduleText.Action;
import j2html.tags.DomContent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The list of schedules, and the page of one schedule with its occurrences and actions. */
public final class SchedulePages {

    static final int MAX_SCHEDULES = 1_000;

    /** All that are kept: 100 finished ones, and as many pending. */
    private static final int MAX_OCCURRENCES = 200;

    private static final int COMING_TIMES = 3;

    private final Backend backend;

    public SchedulePages(Backend backend) {
        this.backend = backend;
    }

    public void register(Routes routes) {
        routes.page("schedules", this::list);
        routes.page("schedule", this::schedule);
        routes.page("schedule-removal", this::removal);
        for (Action action : Action.values()) {
            routes.action("schedule-" + ScheduleText.word(action), request -> change(request, action));
        }
    }

    private ScheduleAdmin reader(SourceChoice source) {
        return new ScheduleAdmin(source.config(), backend.database(source.config()));
    }

    private Page list(Visit visit) {
        List<SourceChoice> sources = SourceChoice.all(backend);
        return Page.live(
                "Schedules",
                sources.getFirst().command("schedules", "list"),
                each(sources, source -> div(source.heading(), table(visit, source))));
    }

    static Snapshot<List<ScheduleInfo>> all(Backend backend, SourceConfig source) {
        return backend.fromDatabase(
                source,
                List.of("schedules"),
                () -> new ScheduleAdmin(source, backend.database(source)).list(MAX_SCHEDULES));
    }

    private DomContent table(Visit visit, SourceChoice source) {
        return visit.show(
                all(backend, source.config()),
                all -> div(Ui.table(
                                List.of("Name", "Command", "When", "State", "Next", "Last run", "Last success"),
                                all,
                                ScheduleInfo::name,
                                schedule -> cells(source, schedule),
                                "There are no schedules. Declare one in the configuration file, in SQL or in Java."))
                        .condWith(
                                all.size() == MAX_SCHEDULES,
                                p("Only " + Ui.number(MAX_SCHEDULES) + " are shown. The command line lists all.")));
    }

    private List<DomContent> cells(SourceChoice source, ScheduleInfo schedule) {
        return List.of(
                Ui.link(schedule.name(), "schedule", source.with(Map.of("name", schedule.name()))),
                each(
                        Ui.name(schedule.command()),
                        each(schedule.definition().flatMap(Schedule::tenantId).stream()
                                .map(tenant -> div(text("tenant "), Ui.tenantLink(tenant))
                                        .withClass("sub")))),
                code(schedule.timingText()),
                state(schedule),
                time(ScheduleText.next(schedule)),
                schedule.last().map(SchedulePages::status).orElse(text("")),
                time(schedule.lastSuccessAt()));
    }

    private Page schedule(Visit visit) {
        SourceChoice source = SourceChoice.of(backend, visit.request());
        String name = TypedText.trim(visit.request().required("name"));
        Snapshot<Optional<ScheduleInfo>> schedule = backend.fromDatabase(
                source.config(), List.of("schedule", name), () -> reader(source).find(name));
        return Page.live(
                "Schedule: " + name + source.suffix(),
                source.command("schedules", "show", name),
                visit.show(
                        schedule,
                        found -> found.isEmpty()
                                ? Ui.empty("There is no schedule of this name.")
                                : div(
                                        facts(visit, source, found.get()),
                                        actions(visit, source, found.get()),
                                        h2("Occurrences"),
                                        history(visit, source, name))));
    }

    private DomContent facts(Visit visit, SourceChoice source, ScheduleInfo schedule) {
        List<DomContent> facts = new ArrayList<>(List.of(
                Ui.fact("State", state(schedule)),
                Ui.fact("Command", CommandPages.nameLink(source, schedule.command())),
                Ui.fact("When", code(schedule.timingText()))));
        schedule.pause()
                .ifPresent(pause -> facts.addAll(List.of(
                        Ui.fact("Paused since", Ui.time(pause.since())),
                        Ui.fact("Paused by", text(pause.by())),
                        Ui.fact("Paused because", text(pause.note())))));
        schedule.definition().ifPresent(definition -> {
            ScheduleText.next(schedule)
                    .ifPresent(next -> facts.add(Ui.fact("Next times", times(visit, definition.timing(), next))));
            facts.add(Ui.fact("Missed runs", text(ScheduleText.word(definition.missed()))));
            facts.add(Ui.fact("Overlap", text(ScheduleText.word(definition.overlap()))));
            definition.key().ifPresent(key -> facts.add(Ui.fact("Key", Ui.keyLink(key))));
            definition.tenantId().ifPresent(tenant -> facts.add(Ui.fact("Tenant", Ui.tenantLink(tenant))));
        });
        facts.add(Ui.fact("Last success", schedule.lastSuccessAt().map(Ui::time).orElse(text("none yet"))));
        if (schedule.overdue().toSeconds() > 0) {
            facts.add(Ui.fact("Overdue", text(Ui.duration(schedule.overdue()))));
        }
        facts.add(Ui.fact("Skips", text(Ui.number(schedule.skips()))));
        facts.add(Ui.fact("Declared by", text(schedule.declaredBy())));
        return dl().withClass("card").with(facts);
    }

    /** Adds the time in the schedule's own zone where it differs from the browser's. */
    private static DomContent times(Visit visit, Timing timing, Instant next) {
        return div().with(Stream.concat(Stream.of(next), timing.preview(next, COMING_TIMES - 1).stream())
                .map(due -> {
                    boolean differs = !due.atZone(timing.zone())
                            .getOffset()
                            .equals(due.atZone(visit.zone()).getOffset());
                    String own = ScheduleText.localTime(due, timing.zone()) + " in " + timing.zone();
                    return div(Ui.time(due)).condWith(differs, div(own).withClass("muted"));
                }));
    }

    private static DomContent actions(Visit visit, SourceChoice source, ScheduleInfo schedule) {
        Map<String, String> fields = source.with(Map.of("name", schedule.name()));
        boolean isHeldUp = schedule.last()
                        .filter(last -> last.status() == OccurrenceInfo.Status.PENDING)
                        .isPresent()
                && schedule.definition()
                        .filter(definition -> definition.overlap() != Schedule.Overlap.ALLOW)
                        .isPresent();
        return div(
                        schedule.pause().isPresent()
                                ? visit.action("schedule-resume", "Resume", fields)
                                : visit.action(
                                        "schedule-pause", "Pause", fields, Ui.field(visit.request(), "Why", "why")),
                        div(Ui.when(!isHeldUp, visit.action("schedule-run-now", "Run now", fields))),
                        Ui.when(
                                !visit.readOnly(),
                                a("Remove…")
                                        .withHref(Ui.address("schedule-removal", fields))
                                        .withClass("danger")))
                .withClass("toolbar");
    }

    private DomContent history(Visit visit, SourceChoice source, String name) {
        Snapshot<List<OccurrenceInfo>> history = backend.fromDatabase(
                source.config(),
                List.of("occurrences", name),
                () -> reader(source).history(name, MAX_OCCURRENCES));
        return visit.show(
                history,
                all -> Ui.table(
                        List.of("Due", "Started by", "Status", "Finished", "Id"),
                        all,
                        OccurrenceInfo::command,
                        run -> List.of(
                                Ui.time(run.dueAt()),
                                text(run.manual() ? "operator" : "schedule"),
                                status(run),
                                time(run.finishedAt()),
                                Ui.rowLink(run.command().toString())),
                        "It has no occurrences yet."));
    }

    /** Removing cannot be undone, so it has a page of its own that names the schedule. */
    private Page removal(Visit visit) {
        SourceChoice source = SourceChoice.of(backend, visit.request());
        String name = TypedText.trim(visit.request().required("name"));
        return Page.still(
                "Remove the schedule " + name + source.suffix(),
                source.command("schedules", "remove", name),
                Ui.notice(
                        Tone.BAD,
                        text(
                                "This deletes the schedule and its history, and cannot be undone. Commands that it has already inserted still run.")),
                Ui.when(visit.readOnly(), p("This console is read-only. Use the command below.")),
                visit.action(
                        "schedule-remove",
                        "Remove schedule",
                        source.with(Map.of("name", name)),
                        Ui.field(visit.request(), "Why", "why")));
    }

    private DomContent state(ScheduleInfo schedule) {
        Instant now = backend.clock().instant();
        return each(
                Ui.badge(tone(schedule, now), ScheduleText.word(schedule.state())),
                div(ScheduleText.advice(schedule, now).orElse("")).withClass("sub"));
    }

    static Tone tone(ScheduleInfo schedule, Instant now) {
        return switch (schedule.state()) {
            case ACTIVE -> ScheduleText.advice(schedule, now).isEmpty() ? Tone.GOOD : Tone.WARN;
            case PAUSED, WAITING -> Tone.WARN;
            case INVALID, UNDECLARED -> Tone.BAD;
            case NEW, ENDED -> Tone.MUTED;
        };
    }

    private static DomContent status(OccurrenceInfo occurrence) {
        Tone tone = switch (occurrence.status()) {
            case COMPLETED -> Tone.GOOD;
            case DEAD -> Tone.BAD;
            case PENDING, CANCELLED, UNKNOWN -> Tone.MUTED;
        };
        return Ui.badge(tone, ScheduleText.word(occurrence.status()));
    }

    private static DomContent time(Optional<Instant> instant) {
        return instant.map(Ui::time).orElse(text(""));
    }

    private Routes.ActionResult change(Request request, Action action) {
        SourceChoice source = SourceChoice.of(backend, request);
        String name = TypedText.trim(request.required("name"));
        String why = request.parameter("why").orElse("");
        ScheduleAdmin admin = new ScheduleAdmin(source.config());
        ScheduleAdmin.Change change = switch (action) {
            case PAUSE -> admin.pause(name, request.user(), why);
            case RESUME -> admin.resume(name);
            case RUN_NOW -> admin.runNow(name).change();
            case REMOVE -> admin.remove(name);
        };
        String target = name + source.suffix();
        new OperatorLog(backend.config())
                .record(request.user(), "schedules " + ScheduleText.word(action), target, action.outcome(change), why);
        return new Routes.ActionResult(
                action == Action.REMOVE ? "./schedules" : Ui.address("schedule", source.with(Map.of("name", name))),
                action.describe(target, change),
                change == ScheduleAdmin.Change.OK);
    }
}
