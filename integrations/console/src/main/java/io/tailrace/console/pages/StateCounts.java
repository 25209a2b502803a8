package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.section;
import static j2html.TagCreator.span;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.text;

import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.status.Reading;
import io.tailrace.operations.status.StoppedKeyCount;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.work.PendingCommands.NameCounts;
import io.tailrace.operations.work.PendingCommands.Scan;
import j2html.tags.DomContent;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Draws the home page's counts by state. Each leads to the rows that it counts. */
final class StateCounts {

    private StateCounts() {}

    static DomContent render(TailraceConfig config, CachedReadings readings) {
        List<Reading<Scan<NameCounts>>> commands =
                config.sources().stream().map(readings::commands).toList();
        List<Reading<WaitingKey.Listing>> keys = Stream.concat(
                        Stream.of(readings.eventKeys()),
                        config.sources().stream().map(readings::tableKeys))
                .toList();
        List<Reading<DeadLetterSummary>> letters =
                config.channels().stream().map(readings::deadLetters).toList();
        Stream<DomContent> pending = RowState.PENDING.stream()
                .map(state -> tile(
                        state.text(),
                        Total.of(commands, scan -> Total.ofCommands(scan, List.of(state))),
                        RowDetails.tone(state),
                        Ui.address("commands", Map.of("state", state.text()))));
        Total dead = Total.of(letters, Total::ofDeadLetters);
        return div(
                        section(h2("Pending commands"), div().with(pending)),
                        section(
                                h2("Events and commands"),
                                div(
                                        tile("stopped keys", stopped(keys), Tone.BAD, "./keys"),
                                        tile("dead letters", dead, Tone.BAD, "./dead-letters"))))
                .withClass("states");
    }

    /** The listings are merged first, because a key can be stopped in several. */
    private static Total stopped(List<Reading<WaitingKey.Listing>> readings) {
        List<WaitingKey.Listing> known =
                readings.stream().flatMap(each -> each.value().stream()).toList();
        StoppedKeyCount keys = StoppedKeyCount.of(WaitingKey.Listing.merge(known));
        return new Total(keys.count(), keys.isComplete() && known.size() == readings.size());
    }

    private static DomContent tile(String state, Total total, Tone tone, String address) {
        return a(span(state), text(" "), strong(total.shortText()))
                .withHref(address)
                .withTitle(total.isUnknown() ? "Not known" : total.text())
                .withClass(total.value() == 0 ? "zero" : tone.cssClass());
    }
}
