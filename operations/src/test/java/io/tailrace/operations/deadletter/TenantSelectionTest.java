package io.tailrace.operations.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.deadletter.DeadLetterGroups.TenantCount;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TenantSelectionTest {

    private static final DeadLetterFilter NORTH = DeadLetterFilter.ALL.withTenant(Optional.of("north"));

    private final List<DeadLetter> letters = List.of(
            letter("a", "south", 5),
            letter("b", "north", 9),
            letter("c", null, 1),
            letter("d", "north", 9),
            letter("e", "North", 3),
            letter("f", "north ", 4));

    private final DeadLetterCatalog catalog = DeadLetterCatalog.EMPTY.updatedTo(letters);

    @Test
    void selectsExactlyOneTenant() {
        assertThat(catalog.list(NORTH)).map(DeadLetter::rowId).containsExactly("b", "d");
        assertThat(letters).filteredOn(NORTH.matcher()).map(DeadLetter::rowId).containsExactly("b", "d");
        assertThat(catalog.list(DeadLetterFilter.ALL.withTenant(Optional.of(""))))
                .isEmpty();
        assertThat(NORTH.hasCriteria()).isTrue();
    }

    @Test
    void otherCriteriaKeepTheTenant() {
        assertThat(NORTH.withSources(Set.of())
                        .withRows(Set.of())
                        .withLimit(Integer.MAX_VALUE)
                        .failedIn(TimeWindow.UNBOUNDED)
                        .withError(Optional.empty())
                        .withText(Optional.empty()))
                .isEqualTo(NORTH);
    }

    @Test
    void oneCauseIsOneGroupThatCountsItsTenants() {
        List<TenantCount> largest =
                List.of(new TenantCount("north", 2), new TenantCount("North", 1), new TenantCount("north ", 1));

        assertThat(catalog.groups(DeadLetterFilter.ALL)).singleElement().satisfies(group -> {
            assertThat(group.count()).isEqualTo(6);
            assertThat(group.tenants()).hasSize(4).endsWith(new TenantCount("south", 1));
            assertThat(group.largestTenants()).isEqualTo(largest);
            assertThat(group.latest().rowId()).isEqualTo("d");
            assertThat(List.of(group.first(), group.last()))
                    .map(Instant::toEpochMilli)
                    .containsExactly(1L, 9L);
        });
        assertThat(catalog.groups(NORTH)).map(Group::largestTenants).containsExactly(largest.subList(0, 1));
    }

    private static DeadLetter letter(String id, @Nullable String tenant, long writtenAtMs) {
        Headers headers =
                Headers.builder().putIfPresent(HeaderName.CE_TENANTID, tenant).build();
        return new DeadLetter("commands", id, headers, Bytes.utf8(""), 0, 0, writtenAtMs, id, 0);
    }
}
