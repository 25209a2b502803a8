package io.tailrace.runtime.parts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RunningPartsTest {

    private final List<String> closed = new CopyOnWriteArrayList<>();

    @Test
    void partsThatStartTogetherAreAllClosedAfterARefusal() {
        CompletableFuture<Boolean> engineBegan = new CompletableFuture<>();
        CompletableFuture<Boolean> executorBegan = new CompletableFuture<>();
        RunningParts parts = new RunningParts(
                List.of(
                        new Scripted("engine", closed, () -> {
                            engineBegan.complete(true);
                            executorBegan.orTimeout(1, TimeUnit.MINUTES).join();
                            throw new StartRefused("the slot is lost");
                        }),
                        new Scripted("router", closed, () -> {}),
                        new Scripted("executor", closed, () -> {
                            executorBegan.complete(true);
                            engineBegan.orTimeout(1, TimeUnit.MINUTES).join();
                            throw new StartRefused("the schema is missing");
                        })),
                Duration.ofMinutes(1));

        assertThatThrownBy(parts::startTogether)
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("schema");
        assertThat(closed).containsExactly("engine", "router", "executor");
    }

    private record Scripted(String name, List<String> closed, Runnable onStart) implements Part {
        @Override
        public void start() {
            onStart.run();
        }

        @Override
        public Health health() {
            return Health.ready();
        }

        @Override
        public void close() {
            closed.add(name);
        }
    }
}
