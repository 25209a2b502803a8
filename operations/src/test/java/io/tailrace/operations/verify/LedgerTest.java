package io.tailrace.operations.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that facts survive the temporary files, and come back in small batches of whole ids. */
class LedgerTest {

    private static final List<Fact.Detail> DETAILS = List.of(
            Fact.Detail.NONE,
            new Fact.InsertTime(-7),
            new Fact.Content(7),
            new Fact.StoreKey(Long.MIN_VALUE),
            new Fact.SentTo(List.of("sales", "orders")),
            new Fact.Acceptance("events/missing/0"));

    @Test
    void knowsEveryDetail() {
        assertThat(DETAILS)
                .<Class<?>>map(Object::getClass)
                .containsExactlyInAnyOrder(Fact.Detail.class.getPermittedSubclasses());
    }

    @ParameterizedTest
    @ValueSource(ints = {Ledger.MEMORY_BYTES, 20_000})
    void returnsEachIdOnceWithItsFactsInOrder(int memoryBytes) {
        Map<UUID, List<Fact>> added = new HashMap<>();
        Map<UUID, List<Fact>> returned = new HashMap<>();
        try (Ledger ledger = Ledger.byId(memoryBytes)) {
            for (int i = 0; i < 12_000; i++) {
                Fact fact = new Fact(
                        new UUID(7, i % 4_000),
                        i % 2 == 0 ? Fact.Kind.ROW : Fact.Kind.ACCEPTED,
                        "events",
                        "name" + i % 3,
                        2,
                        "key",
                        -i,
                        "topic",
                        3,
                        i,
                        4,
                        5,
                        6,
                        DETAILS.get(i % DETAILS.size()));
                added.computeIfAbsent(fact.id(), _ -> new ArrayList<>()).add(fact);
                ledger.add(fact);
            }
            ledger.drain(facts -> {
                assertThat(facts.size()).isLessThan(memoryBytes / 90);
                facts.stream()
                        .collect(Collectors.groupingBy(Fact::id))
                        .forEach((id, own) -> assertThat(returned.put(id, own)).isNull());
            });
        }
        assertThat(returned).isEqualTo(added);
    }
}
