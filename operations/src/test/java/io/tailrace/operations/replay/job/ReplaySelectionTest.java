package io.tailrace.operations.replay.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.ErrorPattern;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests how a stored replay keeps its tenant, also in a release that knows no tenants. */
class ReplaySelectionTest {

    private static final String ERROR_ID = "597d1f32cf27";
    private static final List<String> PIECES =
            List.of("tenant:", ":", "0", "7", "12", "north", " ", "\n", "é", "😀", ERROR_ID);

    @Test
    void anyTenantComesBackWithItsErrorId() {
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            ReplaySelection selection = selection(DeadLetterFilter.ALL
                    .withTenant(Optional.of(text(random)))
                    .withError(Optional.of(ERROR_ID).filter(_ -> random.nextBoolean())));

            assertThat(ReplaySelection.parse(selection.encode())).isEqualTo(selection);
        }
    }

    @Test
    void anyErrorFieldIsReadAndStillNarrowsTheSelection() {
        Random random = new Random(2);
        for (int i = 0; i < 2_000; i++) {
            String field = "tenant:" + text(random);
            String stored = selection(DeadLetterFilter.ALL.withError(Optional.of(field)))
                    .encode();

            assertThat(ReplaySelection.parse(stored).filter().hasCriteria())
                    .as(field)
                    .isTrue();
        }
    }

    /** A filter without a tenant has the released layout, so this is what a release reads, and what it writes again. */
    @Test
    void releaseWithoutTenantsSeesAnErrorIdThatNoLetterHas() {
        ReplaySelection north =
                selection(DeadLetterFilter.ALL.withTenant(Optional.of("north")).withError(Optional.of(ERROR_ID)));
        String field = "tenant:5:north" + ERROR_ID;

        assertThat(north.encode())
                .isEqualTo(selection(DeadLetterFilter.ALL.withError(Optional.of(field)))
                        .encode());
        assertThat(ErrorPattern.isId(field)).isFalse();
        assertThat(new String(Base64.getUrlDecoder().decode(north.encode()), StandardCharsets.ISO_8859_1))
                .containsOnlyOnce("north");
        assertThat(north.summary()).isEqualTo("commands, tenant north");
    }

    private static ReplaySelection selection(DeadLetterFilter filter) {
        return new ReplaySelection("commands", filter, Map.of(0, 7L), 9, "last");
    }

    private static String text(Random random) {
        return random.ints(random.nextInt(6), 0, PIECES.size())
                .mapToObj(PIECES::get)
                .collect(Collectors.joining());
    }
}
