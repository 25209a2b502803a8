package io.tailrace.kafka.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.PatternChange.Kind;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.Enrollment.Span;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class EnrollmentTextTest {

    private static final List<String> PATTERNS = List.of("*", "sales.*", "sales.order-placed", "stock.moved.v2");

    @Test
    void readsTheStoredFormAndIgnoresWhatALaterReleaseAdds() {
        Instant time = Instant.parse("2027-01-05T10:00:00Z");

        Enrollment read = EnrollmentText.parse("""
                address billing HALT_KEY confirmed later
                latest sales.*
                pattern sales.* 2027-01-05T10:00:00Z earliest -
                pattern stock.* - - 2027-01-05T10:00:00Z later
                change sales.* 2027-01-05T10:00:00Z OPENED earliest crm,shipping later
                later line
                catch-up RAW planned sales.*
                stream id 0 17
                range shop.raw.events 2 120 1""");

        CatchUp.Range range = new CatchUp.Range(new TopicPartition("shop.raw.events", 2), 120, 1);
        assertThat(read)
                .isEqualTo(new Enrollment(
                        "billing",
                        OnDeadLetter.HALT_KEY,
                        Map.of(
                                "sales.*",
                                new Span(Optional.of(time), true, Optional.empty()),
                                "stock.*",
                                Span.ADDED.endedAt(time)),
                        new Patterns(List.of(
                                new PatternChange("sales.*", time, Kind.OPENED, true, List.of("crm", "shipping")))),
                        true,
                        Optional.of(new CatchUp(
                                CatchUp.Origin.RAW,
                                List.of("sales.*"),
                                "id",
                                List.of(0L, 17L),
                                Optional.of(List.of(range))))));
    }

    @Test
    void readsWhatItHasWritten() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            Map<String, Span> spans = new HashMap<>();
            some(random)
                    .forEach(pattern -> spans.put(pattern, new Span(time(random), random.nextBoolean(), time(random))));
            List<CatchUp.Range> ranges = Stream.generate(() -> new CatchUp.Range(
                            new TopicPartition("a.b_c-d", random.nextInt(12)),
                            random.nextLong(1L << 48),
                            random.nextInt(3)))
                    .limit(random.nextInt(3))
                    .toList();
            CatchUp catchUp = new CatchUp(
                    any(List.of(CatchUp.Origin.values()), random),
                    some(random),
                    "-id_",
                    random.longs(1 + random.nextInt(12), 0, 1L << 48).boxed().toList(),
                    Optional.of(ranges).filter(_ -> random.nextBoolean()));
            Enrollment enrollment = new Enrollment(
                    "billing",
                    any(List.of(OnDeadLetter.values()), random),
                    spans,
                    new Patterns(some(random).stream()
                            .map(pattern -> new PatternChange(
                                    pattern,
                                    time(random).orElse(Instant.EPOCH),
                                    any(List.of(Kind.values()), random),
                                    random.nextBoolean(),
                                    List.of("crm", "a-b").subList(0, random.nextInt(3))))
                            .toList()),
                    random.nextBoolean(),
                    Optional.of(catchUp).filter(_ -> random.nextBoolean()));

            assertThat(EnrollmentText.parse(EnrollmentText.format(enrollment))).isEqualTo(enrollment);
        }
    }

    private static <T> T any(List<T> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }

    private static List<String> some(Random random) {
        return PATTERNS.stream().filter(_ -> random.nextBoolean()).toList();
    }

    private static Optional<Instant> time(Random random) {
        return Optional.of(Instant.ofEpochSecond(random.nextInt(Integer.MAX_VALUE), random.nextInt(1_000_000_000)))
                .filter(_ -> random.nextBoolean());
    }
}
