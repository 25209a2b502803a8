package io.tailrace.console.pages;

import static j2html.TagCreator.button;
import static j2html.TagCreator.each;
import static j2html.TagCreator.form;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.output;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.web.Request;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.record.Sha256;
import io.tailrace.operations.deadletter.DeadLetter;
import j2html.tags.DomContent;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The dead letters that an operator has ticked in the list, and the checkboxes and buttons for that.
 *
 * <p>A tick is a digest of a channel and a letter id. The channel is part of it, because an event has the same letter
 * id in each subscription. The digest keeps the address of a whole page near 1.5 kB, however long the ids are. A browser
 * sends that address twice, also as the referrer, and Tomcat accepts 8 kB of headers.
 *
 * @param digests empty if nothing was ticked, which selects no dead letter
 */
record LetterTicks(Set<String> digests) {

    /** Lists the ticks in an address. The list's form always sends it, so that no tick never reads as no criterion. */
    static final String PARAMETER = "selected";

    private static final LetterTicks NONE = new LetterTicks(Set.of());
    private static final String FORM = "selected-letters";
    private static final int DIGITS = 16;

    /** Each checkbox has a name of its own, because a request keeps one value for each name. */
    private static final String CHECKBOX = "tick.";

    /** Returns empty if the request does not select by ticks. */
    static Optional<LetterTicks> of(Request request) {
        Set<String> ticked = request.parameters().keySet().stream()
                .filter(name -> name.startsWith(CHECKBOX))
                .map(name -> name.substring(CHECKBOX.length()))
                .collect(Collectors.toSet());
        return ticked.isEmpty()
                ? Optional.ofNullable(request.parameters().get(PARAMETER)).map(LetterTicks::parse)
                : Optional.of(parse(String.join("-", ticked)));
    }

    static LetterTicks parse(String text) {
        return new LetterTicks(Stream.of(text.split("-"))
                .filter(digest -> digest.length() == DIGITS)
                .collect(Collectors.toUnmodifiableSet()));
    }

    /** Is never empty, because an address omits empty parameters. */
    String encode() {
        return digests.isEmpty() ? "none" : digests.stream().sorted().collect(Collectors.joining("-"));
    }

    List<DeadLetter> among(List<DeadLetter> letters) {
        return letters.stream()
                .filter(letter -> digests.contains(digest(letter)))
                .toList();
    }

    static String digest(DeadLetter letter) {
        return Sha256.hex(letter.channel() + "\n" + letter.letterId()).substring(0, DIGITS);
    }

    static DomContent checkbox(DeadLetter letter) {
        String key = letter.orderingKey().map(", "::concat).orElse("");
        String description =
                "Select %s%s, row %s in %s".formatted(letter.name(), key, letter.rowId(), letter.channel());
        return each(
                label(input().withType("checkbox")
                        .withName(CHECKBOX + digest(letter))
                        .attr("form", FORM)
                        .attr("aria-label", SafeText.whole(description))),
                Ui.linkToActions(FORM));
    }

    /** The form of the checkboxes. It repeats the list's filter, to which the operator returns afterwards. */
    static DomContent buttons(Visit visit, LetterQuery list) {
        return form(
                        Ui.hidden(list.with(PARAMETER, NONE.encode()).parameters()),
                        output(),
                        button(visit.readOnly() ? caption("Preview", "") : caption("Replay", "…"))
                                .withClasses("button", "primary"),
                        Ui.when(
                                !visit.readOnly(),
                                button(caption("Discard", "…"))
                                        .withFormaction("./discard")
                                        .withClass("danger")))
                .withId(FORM)
                .withAction("./replay")
                .withClass("selected");
    }

    /** A phone has no room for the middle word. */
    private static DomContent caption(String verb, String suffix) {
        return span(text(verb), span(" selected"), text(suffix));
    }
}
