package io.tailrace.kafka.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.PatternChange.Kind;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.Enrollment.Span;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Merges enrollments with the table of patterns, also those that an executor of release 0.8 has written. */
class EnrollmentTest {

    private static final String PAID = "sales.paid";

    @Test
    void anEndByAnOlderExecutorOverridesNoDeclaration() {
        Enrollment merged = withSpan(span(1).endedAt(at(2))).merged(history(change(1, Kind.OPENED)), List.of());

        assertThat(merged.openPatterns()).containsExactly(PAID);
        assertThat(merged.isConfirmed()).isFalse();
    }

    @Test
    void anEndFromBeforeTheUpgradeStaysButGivesUpNoEvent() {
        Enrollment merged = withSpan(span(1).endedAt(at(2))).merged(Patterns.NONE, List.of());

        assertThat(merged.history()).isEqualTo(history(change(1, Kind.OPENED), change(2, Kind.LAPSED)));
        assertThat(merged.openPatterns()).isEmpty();
        assertThat(merged.isConfirmed()).isTrue();
        assertThat(merged.merged(merged.history(), List.of("other"))).isEqualTo(merged);
    }

    @Test
    void aPatternThatReturnsKeepsItsEarlierTime() {
        Patterns table = history(change(1, Kind.OPENED), change(2, Kind.ENDED), change(3, Kind.OPENED));

        assertThat(withSpan(span(1)).merged(table, List.of()).spansOf(PAID))
                .containsExactly(span(1).endedAt(at(2)), span(3));
    }

    @Test
    void aRestoredTableRevivesNoEndedPattern() {
        Enrollment ended = withSpan(span(1)).merged(history(change(1, Kind.OPENED), change(2, Kind.ENDED)), List.of());

        assertThat(ended.merged(history(change(1, Kind.OPENED)), List.of())).isEqualTo(ended);
    }

    private static Enrollment withSpan(Span span) {
        return new Enrollment("billing", OnDeadLetter.AUTO, Map.of(PAID, span), Patterns.NONE, true, Optional.empty());
    }

    private static Span span(int since) {
        return new Span(Optional.of(at(since)), false, Optional.empty());
    }

    private static Patterns history(PatternChange... changes) {
        return new Patterns(List.of(changes));
    }

    private static PatternChange change(int second, Kind kind) {
        return new PatternChange(PAID, at(second), kind, List.of());
    }

    private static Instant at(int second) {
        return Instant.ofEpochSecond(second);
    }
}
