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
import java.util.stream.Collectors;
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
        Optional<String> objection = selection.objection();
        if (objection.isPresent()) {
            return DeadLetterPages.refusal(backend, visit, title, objection.get());
        }
        DomContent back = LetterSelection.backToList(
                LetterButtons.origin(visit.request()).orElse(selection.query().listAddress()));
        if (letters.isEmpty()) {
            return Page.still(title, List.of(), Ui.empty(selection.emptyMessage()), back);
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
                            new LetterTable(backend.config(), selection).chosen(),
                            back)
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
                each(fixed.get("key").stream()
                        .map(key -> p(text("Only those of the key "), strong(Ui.name(key)), text(".")))),
                selection.isOfChosenRows()
                        ? new LetterTable(backend.config(), selection).chosen()
                        : DeadLetterPages.groupTable(
                                visit,
                                selection,
                                selection.groups(),
                                group -> Ui.link(
                                        "Show",
                                        "letters",
                                        selection.query().narrowedTo(group).parameters())),
                decision(visit, selection, fixed.parameters()),
                back);
    }

    private DomContent decision(Visit visit, LetterSelection selection, Map<String, String> criteria) {
        List<DeadLetter> letters = selection.letters();
        Map<String, String> fields = new HashMap<>(criteria);
        fields.put(CHECKSUM, checksum(letters));
        LetterButtons.origin(visit.request()).ifPresent(list -> fields.put(LetterButtons.ORIGIN, list));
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
        Optional<String> origin = LetterButtons.origin(request);
        DeadLetterFilter filter =
                query.filter(new TimeFields(request, backend.clock().instant()).requireWindow());
        List<List<DeadLetter>> byChannel = channels.stream()
                .flatMap(channel -> query.with("channel", channel).channels(backend).stream())
                .map(channel -> backend.deadLetters().catalog(channel).list(filter))
                .map(matches -> ticks.map(ticked -> ticked.among(matches)).orElse(matches))
                .filter(letters -> !letters.isEmpty())
                .toList();
        if (byChannel.isEmpty()
                || !checksum(byChannel.stream().flatMap(List::stream).toList()).equals(confirmed)) {
            Map<String, String> again = new HashMap<>(query.parameters());
            again.put(LetterButtons.ORIGIN, origin.orElse(""));
            return new Routes.ActionResult(
                    Ui.address(verb, again),
                    "Nothing was changed, because these dead letters changed after you saw them. Check them again.",
                    false);
        }
        String list = origin.orElse(ticks.isEmpty() ? Ui.address("dead-letters", Map.of()) : query.listAddress());
        String target = byChannel.stream()
                .map(letters -> String.join(" ", (ticks.isEmpty() ? query : LetterQuery.of(letters)).command()))
                .collect(Collectors.joining("; "));
        return change(request, byChannel, target, list);
    }

    /** Changes the dead letters of each channel, and writes one entry to the operators' log. */
    private Routes.ActionResult change(Request request, List<List<DeadLetter>> byChannel, String target, String list) {
        String why = request.parameter("why").orElse("");
        List<String> notices = new ArrayList<>();
        List<String> results = new ArrayList<>();
        boolean isDone = true;
        try {
            for (List<DeadLetter> letters : byChannel) {
                String channel = letters.getFirst().channel();
                // A row that fails again keeps its letter id, but leaves the window.
                DeadLetterFilter exact = DeadLetterFilter.of(letters).failedIn(failureTimes(letters));
                String result = "failed";
                try {
                    ActionReport report = operation.apply(
                            channel,
                            exact,
                            new OperatorRequest(UUID.randomUUID().toString(), request.user(), false).because(why));
                    result = report.summary();
                    notices.add("%s in %s: %s.%s".formatted(caption, channel, result, firstObstacle(report)));
                    isDone &= report.isDone();
                } catch (OperationFailedException | KafkaException e) {
                    if (byChannel.size() == 1) {
                        throw e;
                    }
                    // An error page would hide what has happened in the other channels.
                    notices.add("%s in %s failed: %s.".formatted(caption, channel, e.getMessage()));
                    isDone = false;
                } finally {
                    results.add(channel + ": " + result);
                }
            }
        } finally {
            new OperatorLog(backend.config())
                    .record(request.user(), "dlq " + verb, target, String.join("; ", results), why);
        }
        return new Routes.ActionResult(list, String.join(" ", notices), isDone);
    }

    private static TimeWindow failureTimes(List<DeadLetter> letters) {
        List<Instant> times = letters.stream().map(DeadLetter::lastFailure).toList();
        return new TimeWindow(Collections.min(times), Collections.max(times).plusMillis(1));
    }

    private String channel(Request request) {
        List<String> channels = LetterQuery.of(request).channels(backend);
        if (channels.size() > 1) {
            throw new BadRequestException("The field 'channel' is required. Choose a group of dead letters first.");
        }
        return channels.getFirst();
    }

    private static String firstObstacle(ActionReport report) {
        return report.rows().stream()
                .filter(row -> !row.outcome().isDone())
                .findFirst()
                .map(row -> " Row %s is unchanged (%s)."
                        .formatted(row.letter().rowId(), row.because().isEmpty() ? row.label() : row.because()))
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
