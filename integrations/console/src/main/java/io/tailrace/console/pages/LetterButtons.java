package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.text;

import io.tailrace.console.web.Request;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.Remedy;
import j2html.tags.DomContent;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Draws the actions on dead letters, alike on every page: Replay is the usual one, Skip the exception, and Discard, which
 * cannot be undone, is a red link.
 */
final class LetterButtons {

    /** Has the address of the list from which the operator came to a confirmation. */
    static final String ORIGIN = "from";

    private static final Set<String> LISTS = Set.of("./letters", "./dead-letters");

    private LetterButtons() {}

    /** Returns the list from which the operator came, with its filter and page. It is never another page or site. */
    static Optional<String> origin(Request request) {
        return request.parameter(ORIGIN)
                .map(address -> address.split("\\?", 2))
                .filter(parts -> LISTS.contains(parts[0]))
                .map(parts -> Ui.address(parts[0].substring(2), Request.decode(parts.length > 1 ? parts[1] : "")));
    }

    /** Whether a replay can succeed once the cause is fixed. A reason of a newer release counts as one that can. */
    static boolean canReplay(DeadLetter letter) {
        return !Remedy.of(letter).isDiscard();
    }

    /** For one dead letter or one group. */
    static DomContent of(Visit visit, LetterQuery query, boolean canReplay, BooleanSupplier canSkip) {
        return div(Ui.when(canReplay, replay(visit, query, "…")), skipAndDiscard(visit, query, "…", canSkip))
                .withClass("actions");
    }

    static DomContent replay(Visit visit, LetterQuery query, String suffix) {
        return visit.readOnly()
                ? link("Preview replay", query.address("replay"), "button")
                : link("Replay" + suffix, query.address("replay"), "button primary");
    }

    static DomContent skipAndDiscard(Visit visit, LetterQuery query, String suffix, BooleanSupplier canSkip) {
        if (visit.readOnly()) {
            return text("");
        }
        Request list = visit.request();
        Map<String, String> parameters = new HashMap<>(query.parameters());
        if (LISTS.contains("./" + list.path())) {
            parameters.put(ORIGIN, Ui.address(list.path(), list.parameters()));
        }
        return each(
                Ui.when(canSkip.getAsBoolean(), link("Skip" + suffix, Ui.address("skip", parameters), "button")),
                link("Discard" + suffix, Ui.address("discard", parameters), "danger"));
    }

    private static DomContent link(String caption, String address, String style) {
        return a(caption).withHref(address).withClass(style);
    }
}
