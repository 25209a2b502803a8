package io.tailrace.console.pages;

import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.p;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import j2html.tags.DomContent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.KafkaException;

/**
 * Skips or discards dead letters after a confirmation: those that match a filter in one channel, or the ticked ones. It
 * changes only the letters that the confirmation counted: the form has their time window or their ticks, and a checksum
 * of their offsets.
 */
record LetterAction(Backend backend, String verb, String caption, String effect, Operation operation) {

    private static final String CHECKSUM = "checksum";

    /** The channels of the ticked dead letters. The others need not be readable. */
    private static final String CHANNELS = "channels";

    interface Operation {
        ActionReport apply(String channel, DeadLetterFilter filter, OperatorRequest request);
    }

    static void register(Routes routes, Backend backend) {
        String skip =
                "Keys that these dead letters stop continue with their newer rows. The dead letters are kept, and a later replay delivers them out of order.";
        String discard =
                "These dead letters are deleted permanently and cannot be replayed. Dead commands are cancelled, and stopped keys continue.";
        for (LetterAction action : List.of(
                new LetterAction(backend, "skip", "Skip", skip, backend.deadLetters()::skip),
                new LetterAction(backend, "discard", "Discard", discard, backend.deadLetters()::discard))) {
            routes.page(action.verb, action::confirm);
            routes.action(action.verb, action::apply);
        }
    }

    private Page confirm(Visit visit) {
        boolean isTicked = LetterTicks.of(visit.request()).isPresent();
        if (!isTicked) {
            channel(visit.request());
        }
        TimeFields times = new TimeFields(visit.request(), backend.clock().instant());
        LetterSelection selection = LetterSelection.read(backend, visit, times);
        List<DeadLetter> letters = selection.letters();
        String title = caption + " dead letters";
        if (letters.isEmpty()) {
            return Page.still(title, List.of(), Ui.empty(selection.emptyMessage()), selection.backToList());
        }
        DomContent warning = Ui.notice(verb.equals("discard") ? Ui.Tone.BAD : Ui.Tone.WARN, text(effect));
        if (isTicked) {
            Map<String, String> fields = new HashMap<>(selection.query().parameters());
            fields.put(CHANNELS, String.join(",", selection.byChannel().keySet()));
            return Page.still(
                            title,
                            List.of(),
                            warning,
                            selection.missingTicks(),
                            decision(visit, selection, fields),
                            new LetterTable(backend.config(), selection).ticked(),
                            selection.backToList())
                    .withCommands(selection.commands(times, "dlq", verb));
        }
        TimeWindow window = failureTimes(letters);
        LetterQuery fixed = selection
                .query()
                .with("since", window.since().toString())
                .with("until", window.until().toString());
        return Page.still(
                title,
                fixed.command("dlq", verb),
                warning,
                each(fixed.get("tenant").stream()
                        .map(tenant -> p(text("Only those of the tenant "), strong(Ui.name(tenant)), text(".")))),
                letters.size() == 1 ? p(text("Row "), Ui.rowLink(letters.get(0).rowId())) : text(""),
                DeadLetterPages.groupTable(
                        visit,
                        selection,
                        selection.groups(),
                        group -> Ui.link(
                                "Show",
                                "letters",
                                selection.query().narrowedTo(group).parameters())),
                decision(visit, selection, fixed.parameters()),
                selection.backToList());
    }

    private DomContent decision(Visit visit, LetterSelection selection, Map<String, String> criteria) {
        List<DeadLetter> letters = selection.letters();
        Map<String, String> fields = new HashMap<>(criteria);
        fields.put(CHECKSUM, checksum(letters));
        return div(
                        h2(visit.readOnly() ? "This console is read-only" : "Confirm"),
                        visit.action(
                                verb,
                                caption + " " + selection.describeCount(letters.size()),
                                fields,
                                Ui.field(visit.request(), "Why", "why")))
                .withClasses("card", "decision");
    }

    private Routes.ActionResult apply(Request request) {
        LetterQuery query = LetterQuery.of(request);
        Optional<LetterTicks> ticks = query.ticks();
        List<String> channels = ticks.isEmpty()
                ? List.of(channel(request))
                : List.of(request.required(CHANNELS).split(","));
        String confirmed = request.required(CHECKSUM);
        DeadLetterFilter filter =
                query.filter(new TimeFields(request, backend.clock().instant()).requireWindow());
        List<List<DeadLetter>> byChannel = channels.stream()
                .flatMap(channel -> query.with("channel", channel).channels(backend.config()).stream())
                .map(channel -> backend.deadLetters().catalog(channel).list(filter))
                .map(matches -> ticks.map(ticked -> ticked.among(matches)).orElse(matches))
                .filter(letters -> !letters.isEmpty())
                .toList();
        if (byChannel.isEmpty()
                || !checksum(byChannel.stream().flatMap(List::stream).toList()).equals(confirmed)) {
            return new Routes.ActionResult(
                    query.address(verb),
                    "Nothing was changed, because these dead letters changed after you saw them. Check them again.",
                    false);
        }
        List<String> notices = new ArrayList<>();
        boolean isDone = true;
        for (List<DeadLetter> letters : byChannel) {
            String channel = letters.get(0).channel();
            try {
                ActionReport report = change(request, letters, ticks.isEmpty() ? query : LetterQuery.of(letters));
                notices.add("%s in %s: %s.%s".formatted(caption, channel, report.summary(), firstObstacle(report)));
                isDone &= report.isDone();
            } catch (OperationFailedException | KafkaException e) {
                if (byChannel.size() == 1) {
                    throw e;
                }
                // An error page would hide what has happened in the other channels.
                notices.add("%s in %s failed: %s.".formatted(caption, channel, e.getMessage()));
                isDone = false;
            }
        }
        return new Routes.ActionResult(
                ticks.isEmpty() ? Ui.address("dead-letters", Map.of()) : query.listAddress(),
                String.join(" ", notices),
                isDone);
    }

    /** Changes dead letters of one channel, and records that in the operators' log. */
    private ActionReport change(Request request, List<DeadLetter> letters, LetterQuery target) {
        String channel = letters.get(0).channel();
        // A row that fails again keeps its letter id, but leaves the window.
        DeadLetterFilter exact = DeadLetterFilter.of(letters).failedIn(failureTimes(letters));
        String why = request.parameter("why").orElse("");
        String result = "failed";
        try {
            ActionReport report = operation.apply(
                    channel,
                    exact,
                    new OperatorRequest(UUID.randomUUID().toString(), request.user(), false).because(why));
            result = channel + ": " + report.summary();
            return report;
        } finally {
            new OperatorLog(backend.config())
                    .record(request.user(), "dlq " + verb, String.join(" ", target.command()), result, why);
        }
    }

    private static TimeWindow failureTimes(List<DeadLetter> letters) {
        List<Instant> times = letters.stream().map(DeadLetter::lastFailure).toList();
        return new TimeWindow(Collections.min(times), Collections.max(times).plusMillis(1));
    }

    private String channel(Request request) {
        List<String> channels = LetterQuery.of(request).channels(backend.config());
        if (channels.size() > 1) {
            throw new BadRequestException("The field 'channel' is required. Choose a group of dead letters first.");
        }
        return channels.get(0);
    }

    private static String firstObstacle(ActionReport report) {
        return report.rows().stream()
                .filter(row -> !row.outcome().isDone())
                .findFirst()
                .map(row -> " Row %s is unchanged (%s)."
                        .formatted(
                                row.letter().rowId(),
                                row.because().isEmpty() ? row.label() : row.because()))
                .orElse("");
    }

    private static String checksum(List<DeadLetter> letters) {
        long sum = letters.size();
        for (DeadLetter letter : letters) {
            sum = (sum * 1_000_003 + letter.offset()) * 1_000_003 + letter.partition();
        }
        return Long.toHexString(sum);
    }
}
