package io.tailrace.console.pages;

import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.RootCause;
import j2html.tags.DomContent;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Draws dead letters one by one: in their list, and below the preview of an action on chosen ones. */
record LetterTable(TailraceConfig config, LetterSelection selection) {

    /** One page of the list, with a checkbox and the actions for each dead letter. */
    DomContent page(Visit visit, List<DeadLetter> letters, Function<DeadLetter, DomContent> actions) {
        DomContent selectAll = label(input().withType("checkbox").withId("tick-all"), span("Select all on this page"));
        return div(
                        Ui.when(!letters.isEmpty(), LetterTicks.buttons(visit, selection.query())),
                        Ui.table(
                                selectAll,
                                List.of("Select", "Row", "Key", "Tenant", "Cause", "Failed", "Actions"),
                                letters,
                                LetterTicks::digest,
                                letter -> List.of(
                                        LetterTicks.checkbox(letter),
                                        row(letter),
                                        key(letter),
                                        Ui.tenant(visit.request(), letter.tenant()),
                                        cause(letter),
                                        failure(letter),
                                        actions.apply(letter)),
                                selection.emptyMessage()))
                .withClass("letters");
    }

    /** Is empty unless the selection {@linkplain LetterSelection#isOfChosenRows is of chosen rows}. */
    DomContent chosen() {
        if (!selection.isOfChosenRows()) {
            return text("");
        }
        return div(
                        h2("Selected dead letters"),
                        Ui.table(
                                List.of("Row", "Key", "Tenant", "Cause", "Failed"),
                                selection.letters(),
                                LetterTicks::digest,
                                letter -> List.of(
                                        row(letter),
                                        key(letter),
                                        each(letter.tenant().stream().map(Ui::tenantLink)),
                                        cause(letter),
                                        failure(letter)),
                                selection.emptyMessage()))
                .withClass("letters");
    }

    /** Names the source if there are several, because their rows may have the same ids. */
    private DomContent row(DeadLetter letter) {
        Optional<String> source = Optional.of(letter.source())
                .filter(known -> !known.isEmpty() && config.sources().size() > 1);
        return each(name(letter, source.map(" · "::concat).orElse("")), Ui.rowLink(letter.rowId()));
    }

    private static DomContent key(DeadLetter letter) {
        return each(letter.orderingKey().stream().map(Ui::keyLink));
    }

    private static DomContent failure(DeadLetter letter) {
        return each(
                Ui.time(letter.lastFailure()),
                div("attempts: " + letter.attempts()).withClass("sub"));
    }

    static DomContent name(DeadLetter letter, String afterChannel) {
        return each(
                div(Ui.name(letter.name())).withClass("name"),
                div(letter.channel() + afterChannel).withClass("sub"));
    }

    static DomContent cause(DeadLetter letter) {
        RootCause root = letter.rootCause();
        String wrapper = new RootCause(letter.errorClass(), letter.errorSummary()).text();
        return each(
                div(SafeText.singleLine(root.text())).withTitle(root.errorClass()),
                div(Ui.badge(Ui.Tone.MUTED, letter.reason()))
                        .withClass("sub")
                        .condWith(
                                letter.wrappedCause().isPresent(), text(" wrapped in " + SafeText.singleLine(wrapper)))
                        .condWith(
                                !LetterButtons.canReplay(letter),
                                text(" A replay cannot mend it. Insert a corrected row.")));
    }
}
