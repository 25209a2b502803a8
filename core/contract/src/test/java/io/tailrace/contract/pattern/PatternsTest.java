package io.tailrace.contract.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.pattern.PatternChange.Kind;
import io.tailrace.contract.pattern.Patterns.Fate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PatternsTest {

    private static final String PAID = "sales.paid";

    @ParameterizedTest
    @CsvSource({
        "OPENED, true, OWED",
        "OPENED ENDED, false, ENDED",
        "OPENED ENDED OPENED, true, OWED",
        "OPENED LAPSED, false, OWED",
        "OPENED LAPSED ENDED, false, ENDED",
        "OPENED MOVED, false, MOVED",
        "OPENED MOVED OPENED, false, MOVED",
        "OPENED MOVED ENDED OPENED, false, MOVED",
        "OPENED MOVED RECEIVED, true, OWED"
    })
    void theLastChangeDecidesButNoStartReopensAMovedPattern(String kinds, boolean isOpen, Fate fate) {
        List<PatternChange> changes = new ArrayList<>();
        for (String kind : kinds.split(" ", -1)) {
            changes.add(change(PAID, changes.size(), Kind.valueOf(kind)));
        }
        Patterns history = new Patterns(changes);

        assertThat(history.isOpen(PAID)).isEqualTo(isOpen);
        assertThat(history.fateOf(RowName.event(PAID).name().orElseThrow(), 1)).isEqualTo(fate);
    }

    @Test
    void anOpenPatternKeepsTheEventsOfAnEndedOne() {
        Patterns history = new Patterns(
                List.of(change("sales.*", 0, Kind.OPENED), change(PAID, 1, Kind.OPENED), change(PAID, 2, Kind.ENDED)));

        assertThat(history.fateOf(RowName.event(PAID).name().orElseThrow(), 1)).isEqualTo(Fate.OWED);
    }

    @Test
    void twoCopiesThatEachLackSomeChangesMergeToTheWhole() {
        Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            List<PatternChange> all = IntStream.range(0, 8)
                    .mapToObj(second -> change(
                            random.nextBoolean() ? PAID : "sales.*",
                            second,
                            List.of(Kind.values()).get(random.nextInt(Kind.values().length))))
                    .collect(Collectors.toCollection(ArrayList::new));
            Patterns whole = new Patterns(all);
            Collections.shuffle(all, random);
            Patterns table = new Patterns(all.subList(0, 5));

            assertThat(table.plus(all.subList(3, 8))).isEqualTo(whole);
            assertThat(whole.missingFrom(table)).containsExactlyInAnyOrderElementsOf(all.subList(5, 8));
        }
    }

    private static PatternChange change(String pattern, int second, Kind kind) {
        return new PatternChange(pattern, Instant.ofEpochSecond(second), kind, List.of("mail"));
    }
}
