package io.tailrace.console.data;

import static j2html.TagCreator.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.console.web.Request;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Deadline;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.testkit.MutableClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class SnapshotTest {

    private final MutableClock clock = MutableClock.at(Instant.EPOCH);
    private final Queue<Runnable> queued = new ArrayDeque<>();
    private int reads;
    private Runnable duringRead = () -> {};
    private Snapshot<Integer> snapshot = new Snapshot<>(this::read, Snapshot.Pace.DATABASE, queued::add, clock);

    @Test
    void viewersShareOneReadAndNothingIsReadWithoutThem() {
        for (int tab = 0; tab < 10; tab++) {
            assertThat(look().isLoading()).isTrue();
        }
        queued.remove().run();
        assertThat(look().value()).contains(1);

        clock.advance(Duration.ofHours(1));
        assertThat(queued).isEmpty();
    }

    @Test
    void oldValueIsShownWithItsAge() {
        lookAfter(0);
        assertThat(shown()).doesNotContain("as of");

        clock.advance(Duration.ofMinutes(7));
        assertThat(shown()).containsSubsequence("age old", "as of 7 min ago", "read 1");

        queued.remove().run();
        assertThat(shown()).contains("read 2").doesNotContain("as of");
    }

    @Test
    void glanceDropsAValueFromBeforeAnActionOrFromAnEarlierVisit() {
        Visit visit = new Visit(new Request("GET", "", Map.of(), Map.of(), "viewer", Map.of()), true, Map.of());
        lookAfter(0);
        assertThat(visit.glance(snapshot).value()).contains(1);

        snapshot.invalidate();
        assertThat(visit.glance(snapshot).value()).isEmpty();
        queued.remove().run();
        assertThat(visit.glance(snapshot).value()).contains(2);

        clock.advance(Duration.ofHours(8));
        assertThat(visit.glance(snapshot).value()).isEmpty();
    }

    @Test
    void slowReadIsRepeatedLessOften() {
        duringRead = () -> clock.advance(Duration.ofSeconds(1));
        lookAfter(0);
        assertThat(lookAfter(5).value()).contains(2);

        assertThat(lookAfter(99).value()).contains(2);
        assertThat(lookAfter(1).value()).contains(3);
    }

    @Test
    void pageThatIsLeftOpenRestsUntilSomeoneLoadsIt() {
        duringRead = () -> clock.advance(Duration.ofSeconds(1));
        snapshot.restUnless(true);
        lookAfter(0);
        assertThat(lookAfter(3600).value()).contains(2);

        snapshot.restUnless(false);
        assertThat(lookAfter(199).value()).contains(2);
        assertThat(lookAfter(1).value()).contains(3);

        snapshot.restUnless(true);
        assertThat(lookAfter(100).value()).contains(4);
    }

    @Test
    void measuredDurationAppliesFromTheFirstRead() {
        snapshot = new Snapshot<>(
                this::read, Snapshot.Pace.TABLE_SCAN, _ -> Optional.of(Duration.ofSeconds(2)), queued::add, clock);
        lookAfter(0);

        assertThat(lookAfter(399).value()).contains(1);
        assertThat(lookAfter(1).value()).contains(2);
    }

    @Test
    void failedReadKeepsTheValueUntilOneSucceeds() {
        lookAfter(0);
        duringRead = () -> {
            throw new OperationFailedException("down");
        };
        assertThat(lookAfter(5))
                .isEqualTo(
                        new Snapshot.State<>(Optional.of(1), Optional.of(Instant.EPOCH), Optional.of("down"), false));

        duringRead = () -> {};
        assertThat(lookAfter(5).error()).isEmpty();
    }

    @Test
    void actionDuringReadCausesAnother() {
        duringRead = snapshot::invalidate;

        assertThat(lookAfter(0).isLoading()).isTrue();
        assertThat(queued).hasSize(1);
    }

    private int read() {
        duringRead.run();
        return ++reads;
    }

    private Snapshot.State<Integer> look() {
        return snapshot.get(Deadline.after(Duration.ZERO));
    }

    private Snapshot.State<Integer> lookAfter(int seconds) {
        clock.advance(Duration.ofSeconds(seconds));
        look();
        Optional.ofNullable(queued.poll()).ifPresent(Runnable::run);
        return look();
    }

    private String shown() {
        Visit visit = new Visit(new Request("GET", "", Map.of(), Map.of(), "viewer", Map.of()), true, Map.of());
        return visit.show(snapshot, read -> text("read " + read)).render();
    }
}
