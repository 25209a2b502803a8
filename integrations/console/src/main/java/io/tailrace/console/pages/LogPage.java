package io.tailrace.console.pages;

import static j2html.TagCreator.code;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.p;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.TimeWindow;
import j2html.tags.DomContent;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The console page that shows the audit log of operators' actions, from any console or the command line. */
public final class LogPage {

    private static final Pattern REPLAY = Pattern.compile("replay ([0-9a-f-]{36}) of ([^\\s,:]+)[,:]? ?(.*)");

    /** A longer target is folded, and shows this much of its start. */
    private static final int MAX_UNFOLDED = 200;

    private final Backend backend;
    private final OperatorLog log;

    private LogPage(Backend backend) {
        this.backend = backend;
        this.log = new OperatorLog(backend.config());
    }

    public static void register(Routes routes, Backend backend) {
        routes.page("log", new LogPage(backend)::show);
    }

    private Page show(Visit visit) {
        Request request = visit.request();
        // These options have the same meaning as for dead letters.
        Map<String, String> parameters = new HashMap<>(request.parameters());
        parameters.keySet().retainAll(Set.of("text", "since", "until"));
        LetterQuery query = new LetterQuery(parameters);
        TimeFields times = new TimeFields(request, backend.clock().instant());
        DomContent filters = Ui.filters("log", Ui.field(request, "Contains", "text"), times.fields());
        if (times.window().isEmpty()) {
            return Page.still("Log", List.of(), filters);
        }
        TimeWindow window = times.requireWindow();
        String search = query.get("text").orElse("");
        return Page.live(
                "Log",
                query.command(times, "log"),
                filters,
                visit.show(
                        backend.fromTopic(backend.config().topicNames().operations(), List.of("log"), log::latest),
                        entries -> Paging.show(
                                request,
                                entries.stream()
                                        .filter(entry -> entry.matches(window, search))
                                        .toList(),
                                shown -> table(shown, search))),
                p("The log omits db verbs, direct SQL, and actions taken while Kafka was unreachable.")
                        .withClass("note"));
    }

    private static DomContent table(List<OperatorLog.Entry> entries, String search) {
        return Ui.table(
                List.of("When", "Who", "Action", "Target", "Result", "Why"),
                entries,
                entry -> List.of(entry.at(), entry.who(), entry.action(), entry.result()),
                entry -> List.of(
                        Ui.time(entry.at()),
                        text(entry.who()),
                        text(entry.action()),
                        target(entry.target(), search),
                        text(entry.result()),
                        text(entry.why())),
                "No actions were found. Replays, discards, pauses and cancellations appear here, with who asked for them.");
    }

    private static DomContent target(String target, String search) {
        Matcher replay = REPLAY.matcher(target);
        return replay.matches()
                ? each(
                        Ui.link("replay of " + replay.group(2), "replays", Map.of("id", replay.group(1))),
                        div(folded(replay.group(3), search)))
                : folded(target, search);
    }

    /** Shows the first words of a long text, and the word that the search has found further on. */
    private static DomContent folded(String text, String search) {
        if (text.length() <= MAX_UNFOLDED) {
            return code(text);
        }
        int lastBreak = Math.max(text.lastIndexOf(' ', MAX_UNFOLDED), text.lastIndexOf(',', MAX_UNFOLDED));
        String start = text.substring(0, lastBreak > 0 ? lastBreak : MAX_UNFOLDED);
        String wanted = search.toLowerCase(Locale.ROOT);
        Optional<String> found = start.toLowerCase(Locale.ROOT).contains(wanted)
                ? Optional.empty()
                : Stream.of(text.split("[ ,]"))
                        .filter(word -> word.toLowerCase(Locale.ROOT).contains(wanted))
                        .findFirst();
        return details(
                summary(code(start + " …"
                        + found.map(word -> " " + SafeText.of(word) + " …").orElse(""))),
                code(text));
    }
}
