package io.tailrace.console.pages;

import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.p;
import static j2html.TagCreator.section;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.work.CancelRequests;
import io.tailrace.operations.work.Cancellation;
import io.tailrace.operations.work.CommandAdmin;
import io.tailrace.operations.work.CommandInfo;
import io.tailrace.operations.work.LeaseAdmin;
import io.tailrace.operations.work.LeaseAdmin.Lease;
import io.tailrace.operations.work.RowActions;
import j2html.tags.DomContent;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The console page that runs, reschedules or cancels one command, or ends its lease. With a subscription as its {@code
 * channel}, it does that for an event, except rescheduling. Cancelling cannot be undone, so the page names the row.
 */
record CommandChangePage(Backend backend) {

    /** @param options follow the row's id in the log, as on the command line */
    private record Logged(String verb, String options, String result) {}

    void register(Routes routes) {
        routes.page("command", this::show);
        routes.action("command-run-now", this::runNow);
        routes.action("command-cancel", this::cancel);
        routes.action("command-end-lease", this::endLease);
        routes.action("command-reschedule", this::reschedule);
    }

    /** Returns those of the running commands that will not be retried. */
    static Set<UUID> cancelRequested(Backend backend, Visit visit, SourceChoice source, List<UUID> running) {
        if (running.isEmpty()) {
            return Set.of();
        }
        return visit.read(backend.fromDatabase(
                        source.config(),
                        List.of("cancel requests", running),
                        () -> CommandAdmin.forConsole(source.config()).cancelRequested(running)))
                .orElse(Set.of());
    }

    static DomContent state(RowState state, boolean isCancelRequested) {
        return each(
                Ui.badge(RowDetails.tone(state), state.text()),
                Ui.when(isCancelRequested, div(CancelRequests.NOTE).withClass("sub")));
    }

    private Page show(Visit visit) {
        SourceChoice source = SourceChoice.of(backend, visit.request());
        UUID id = parseId(visit.request());
        if (!channel(visit.request()).equals(Topics.COMMANDS)) {
            return showEvent(visit, source, id);
        }
        Snapshot<Optional<CommandInfo>> command = backend.fromDatabase(
                source.config(),
                List.<Object>of("command to change", id),
                () -> CommandAdmin.forConsole(source.config()).find(id));
        return Page.still(
                "Change a command" + source.suffix(),
                source.command("commands", "show", id.toString()),
                visit.show(
                        command,
                        found -> found.map(row -> content(visit, source, row))
                                .orElse(Ui.empty("There is no command " + id + "."))));
    }

    /** The link has the event's key and says in which state the event was. Each action looks again. */
    private Page showEvent(Visit visit, SourceChoice source, UUID id) {
        String channel = channel(visit.request());
        String state = visit.request().parameter("state").orElse("");
        boolean isRunning = state.equals(RowState.RUNNING.text());
        Map<String, String> fields = source.with(Map.of("id", id.toString(), "channel", channel));
        DomContent facts = dl(Ui.fact("Id", Ui.rowLink(id.toString())), Ui.fact("Subscription", Ui.name(channel)))
                .with(visit.request().parameter("key").stream().map(key -> Ui.fact("Key", Ui.keyLink(key))))
                .withClass("card");
        DomContent runNow = section(
                        h2("Run now"),
                        p("The event stops waiting for its retry."),
                        visit.action("command-run-now", "Run now", fields))
                .withClasses("card", "decision");
        DomContent cancel = section(
                        h2("Cancel"),
                        p(
                                "This subscription will never handle the event. Its key continues, even if an endpoint still works on the event. This cannot be undone."),
                        visit.action("command-cancel", "Cancel event", fields, Ui.field(visit.request(), "Why", "why")))
                .withClasses("card", "decision");
        return Page.still(
                "Change an event" + source.suffix(),
                List.of("trace", id.toString()),
                div(facts, Ui.when(state.equals(RowState.RETRYING.text()), runNow), cancel)
                        .with(isRunning ? leaseForm(visit, source, id, fields) : Stream.empty()));
    }

    private DomContent content(Visit visit, SourceChoice source, CommandInfo row) {
        boolean isCancelRequested = row.state() == RowState.RUNNING
                && !cancelRequested(backend, visit, source, List.of(row.id())).isEmpty();
        return div(dl().withClass("card")
                        .with(
                                Ui.fact("Id", Ui.rowLink(row.id().toString())),
                                Ui.fact("Name", CommandPages.nameLink(source, row.name())),
                                Ui.fact(
                                        "Key",
                                        row.orderingKey().map(Ui::keyLink).orElse(text("none"))),
                                Ui.fact(
                                        "Tenant",
                                        row.tenant().map(Ui::tenantLink).orElse(text("none"))),
                                Ui.fact("State", state(row.state(), isCancelRequested)),
                                Ui.fact(
                                        "Runs",
                                        text(RowDetails.runs(
                                                row.state(), row.delivery().runs()))),
                                Ui.fact("Run at", time(row.timing().runAt()))))
                .condWith(
                        row.status() == CommandInfo.Status.PENDING && !visit.readOnly() && !isCancelRequested,
                        forms(visit, source, row))
                .with(
                        row.state() == RowState.RUNNING
                                ? leaseForm(visit, source, row.id(), fields(visit, source, row))
                                : Stream.empty());
    }

    private Stream<DomContent> leaseForm(Visit visit, SourceChoice source, UUID id, Map<String, String> fields) {
        if (visit.readOnly()) {
            return Stream.empty();
        }
        String channel = channel(visit.request());
        Snapshot<List<Lease>> leases = backend.fromDatabase(
                source.config(),
                List.<Object>of("lease", channel, id),
                () -> new LeaseAdmin(source.config()).find(List.of(channel), id));
        return visit.read(leases).orElse(List.of()).stream()
                .map(lease -> section(
                                h2("End the lease"),
                                p(
                                        "This frees the key of a row whose executor was killed. Check first that the work has stopped, or it may overlap with the key's next run."
                                                + (lease.usesAttempt()
                                                        ? " It uses an attempt, so the row becomes a dead letter if that was its last."
                                                        : "")),
                                visit.action(
                                        "command-end-lease",
                                        "End lease",
                                        fields,
                                        Ui.field(visit.request(), "Why", "why")))
                        .withClasses("card", "decision"));
    }

    private static Map<String, String> fields(Visit visit, SourceChoice source, CommandInfo row) {
        Map<String, String> fields = source.with(CommandPages.listFilter(visit.request()));
        fields.putAll(Map.of("id", row.id().toString(), "name", row.name()));
        return fields;
    }

    private static DomContent forms(Visit visit, SourceChoice source, CommandInfo row) {
        Map<String, String> fields = fields(visit, source, row);
        boolean isRunning = row.state() == RowState.RUNNING;
        DomContent why = Ui.field(visit.request(), "Why", "why");
        DomContent at = label(
                span("Due time in " + visit.zone()),
                input().withType("datetime-local")
                        .withName("at")
                        .withValue(visit.request().parameter("at").orElse(""))
                        .isRequired());
        DomContent runNow = section(
                        h2("Run now"),
                        p("The command stops waiting for its time."),
                        visit.action("command-run-now", "Run now", fields))
                .withClasses("card", "decision");
        DomContent reschedule = section(
                        h2("Reschedule"),
                        p("Later commands of the same key do not wait for a command that is moved to the future."),
                        visit.action(
                                "command-reschedule",
                                "Reschedule",
                                fields,
                                at,
                                Ui.hidden(Map.of("zone", visit.zone().getId())),
                                why))
                .withClasses("card", "decision");
        DomContent cancel = section(
                        h2("Cancel"),
                        p(
                                isRunning
                                        ? "The command is running. That run is not interrupted and may still complete it, but it will not be retried. This cannot be undone."
                                        : "The command will never run. This cannot be undone."),
                        visit.action("command-cancel", "Cancel command", fields, why))
                .withClasses("card", "decision");
        return each(Ui.when(CommandPages.canRunNow(row.state()), runNow), Ui.when(!isRunning, reschedule), cancel);
    }

    private static DomContent time(String stored) {
        try {
            return Ui.time(Instant.parse(stored));
        } catch (DateTimeParseException infinite) {
            return text(stored);
        }
    }

    private Routes.ActionResult cancel(Request request) {
        Cancellation cancellation = run(request, actions -> actions.cancel(channel(request), parseId(request)));
        RowActions.ActionResult result = cancellation.result();
        return report(
                request,
                new Logged("commands cancel", "", result.text()),
                cancellation.explanation().orElse(outcome(result, "is cancelled")),
                result == RowActions.ActionResult.OK || cancellation.isRemembered());
    }

    private Routes.ActionResult endLease(Request request) {
        boolean isEnded = new LeaseAdmin(SourceChoice.of(backend, request).config())
                .end(channel(request), parseId(request))
                .isPresent();
        return isEnded
                ? report(request, new Logged("end-lease", "", "ok"), "is no longer leased", true)
                : report(
                        request,
                        new Logged("end-lease", "", "not-leased"),
                        "has no lease, so it was not changed",
                        false);
    }

    private Routes.ActionResult runNow(Request request) {
        RowActions.ActionResult result = run(request, actions -> actions.runNow(channel(request), parseId(request)));
        return report(
                request,
                new Logged("commands run-now", "", result.text()),
                outcome(result, "is due now"),
                result == RowActions.ActionResult.OK);
    }

    private Routes.ActionResult reschedule(Request request) {
        UUID id = parseId(request);
        OffsetDateTime at;
        try {
            at = dueTime(request);
            run(request, actions -> actions.objectionToDueTime(at)).ifPresent(objection -> {
                throw new BadRequestException(objection);
            });
        } catch (BadRequestException refusal) {
            return Routes.ActionResult.refused(
                    refusal, request, "command", Set.of("source", "id", "name", "key", "tenant", "state", "at", "why"));
        }
        RowActions.ActionResult result = run(request, actions -> actions.reschedule(id, at));
        return report(
                request,
                new Logged("commands reschedule", " --at " + at, result.text()),
                outcome(result, "is due at " + TimeText.format(at.toInstant(), at.getOffset())),
                result == RowActions.ActionResult.OK);
    }

    private <T> T run(Request request, RowActions.Work<T> work) {
        return RowActions.run(SourceChoice.of(backend, request).config(), false, work);
    }

    private static String channel(Request request) {
        return request.parameter("channel").orElse(Topics.COMMANDS);
    }

    private static String outcome(RowActions.ActionResult result, String effect) {
        return switch (result) {
            case OK -> effect;
            case RUNNING -> "is running, so it was not changed";
            case NOT_PENDING -> "is no longer pending, so it was not changed";
            case NOT_FOUND -> "does not exist";
            default -> "was not changed: " + result.text();
        };
    }

    /** Logs an action, and returns to the list from which it came. */
    private Routes.ActionResult report(Request request, Logged entry, String outcome, boolean isDone) {
        SourceChoice source = SourceChoice.of(backend, request);
        UUID id = parseId(request);
        boolean isCommand = channel(request).equals(Topics.COMMANDS);
        new OperatorLog(backend.config())
                .record(
                        request.user(),
                        entry.verb,
                        id + entry.options + (isCommand ? "" : " --channel " + channel(request)) + source.suffix(),
                        entry.result,
                        request.parameter("why").orElse(""));
        String origin = isCommand
                ? Ui.address("commands", source.with(CommandPages.listFilter(request)))
                : Ui.address("row", Map.of("id", id.toString()));
        return new Routes.ActionResult(
                request.parameter("replays")
                        .map(ids -> Ui.address("replays", Map.of("id", ids)))
                        .orElse(origin),
                (isCommand ? "Command " : "Event ") + id + " " + outcome + ".",
                isDone);
    }

    private static UUID parseId(Request request) {
        return OperatorDatabase.parseUuid(request.required("id"))
                .orElseThrow(() -> new BadRequestException("A command id must be a UUID."));
    }

    /** The form sends the zone that its label named. */
    private static OffsetDateTime dueTime(Request form) {
        try {
            return LocalDateTime.parse(form.required("at"))
                    .atZone(ZoneId.of(form.parameter("zone").orElse("UTC")))
                    .toOffsetDateTime();
        } catch (DateTimeException _) {
            throw new BadRequestException("Write the due time like 2030-01-01T09:00.");
        }
    }
}
