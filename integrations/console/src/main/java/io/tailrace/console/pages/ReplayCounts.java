package io.tailrace.console.pages;

import static io.tailrace.console.web.Ui.when;
import static j2html.TagCreator.dd;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.dt;
import static j2html.TagCreator.text;

import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import j2html.tags.DomContent;
import java.util.List;
import java.util.Map;

/** Shows the numbers of rows in the preview and in the progress of a replay. */
final class ReplayCounts {

    private ReplayCounts() {}

    static DomContent counts(DomContent... counts) {
        return dl(counts).withClass("counts");
    }

    /** A count of zero has no colour. */
    static DomContent count(String name, int rows, Tone tone, String meaning) {
        return div(dt(name), dd(Ui.number(rows)), when(!meaning.isEmpty(), dd(meaning)))
                .withClasses("card", (rows == 0 ? Tone.MUTED : tone).cssClass());
    }

    static DomContent leftOut(Map<String, Integer> counts) {
        return when(
                !counts.isEmpty(),
                Ui.table(
                        List.of("Rows", "Not replayed because"),
                        counts.entrySet(),
                        Map.Entry::getKey,
                        cause -> List.of(text(Ui.number(cause.getValue())), text(cause.getKey())),
                        ""));
    }
}
