package io.tailrace.operations.deadletter;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import java.util.Comparator;
import java.util.List;

/** A dead letter with its sort key. Parsing the headers at each comparison would dominate a sort. */
record SortableLetter(DeadLetter letter, String source, long place) {

    /** Orders the rows of a key by commit (commands: by due time), and other rows by when their dead letter was written. */
    static final Comparator<SortableLetter> REPLAY_ORDER = Comparator.comparing(SortableLetter::source)
            .thenComparingLong(SortableLetter::place)
            .thenComparingLong(each -> each.letter.writtenAtMs())
            .thenComparing(each -> each.letter.key());

    static SortableLetter of(DeadLetter letter) {
        return new SortableLetter(
                letter,
                letter.source().intern(),
                letter.place().map(Place::packed).orElse(0L));
    }

    static List<DeadLetter> inReplayOrder(DeadLetterLog<SortableLetter> log) {
        return log.live(SortableLetter::withKey).stream()
                .sorted(REPLAY_ORDER)
                .map(SortableLetter::letter)
                .toList();
    }

    SortableLetter withKey(String key) {
        return key.equals(letter.key()) ? this : new SortableLetter(letter.withKey(key), source, place);
    }
}
