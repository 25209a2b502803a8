package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that ids follow the database's clock. The application's clock is decades behind. */
class RowIdsTest {

    private static final long DATABASE_MILLIS =
            Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

    private Instant now = Instant.EPOCH;

    private final RowIds ids = new RowIds(new Clock() {
        @Override
        public Instant instant() {
            return now;
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    });

    @Test
    void countsOnFromTheDatabasesIdForASecond() {
        assertThat(ids.next()).isEmpty();
        ids.follow(madeAt(DATABASE_MILLIS), now);
        now = now.plusMillis(700);

        UUID id = ids.next().orElseThrow();
        assertThat(millis(id)).isEqualTo(DATABASE_MILLIS + 700);
        assertThat(List.of(id.version(), id.variant())).containsExactly(7, 2);
        now = now.plusMillis(301);
        assertThat(ids.next()).isEmpty();
    }

    @Test
    void distrustsALateAnswerAndAClockThatWentBack() {
        ids.follow(madeAt(DATABASE_MILLIS), now.minusSeconds(2));
        assertThat(ids.next()).isEmpty();

        ids.follow(madeAt(DATABASE_MILLIS), now);
        now = now.minusMillis(1);
        assertThat(ids.next()).isEmpty();
    }

    @Test
    void idsRiseUnlessTheDatabasesClockIsSetBack() {
        ids.follow(madeAt(DATABASE_MILLIS), now);
        ids.follow(madeAt(DATABASE_MILLIS - 5), now);
        assertThat(Stream.concat(
                                Stream.of(madeAt(DATABASE_MILLIS)),
                                Stream.generate(() -> ids.next().orElseThrow()).limit(5_000))
                        .map(UUID::getMostSignificantBits)
                        .toList())
                .isSorted()
                .doesNotHaveDuplicates();

        ids.follow(madeAt(DATABASE_MILLIS - 60_000), now);
        assertThat(millis(ids.next().orElseThrow())).isEqualTo(DATABASE_MILLIS - 60_000);
    }

    private static UUID madeAt(long millis) {
        return new UUID((millis << 16) | 0x7000, Long.MIN_VALUE);
    }

    private static long millis(UUID id) {
        return id.getMostSignificantBits() >>> 16;
    }
}
