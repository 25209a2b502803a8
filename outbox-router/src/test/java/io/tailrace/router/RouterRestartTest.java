package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a router that is replaced within one process, as when an application restarts its context. */
@RealParts
class RouterRestartTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** A commit during a Kafka outage holds a stream thread like this, for longer than a stop waits. */
    @Test
    @Tag("long")
    void startWaitsForPredecessorThatOutlastsItsStop(Stack stack, @TempDir Path state) {
        String ns = stack.namespace();
        String destination = stack.createTopic("events.sales", 1);
        TailraceConfig config = TestRouters.config(ns, stack.bootstrapServers(), state, TestRouters.RETRY, true);
        HoldingClock clock = new HoldingClock();
        try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns);
                OutboxRouter successor = TestRouters.router(ns, stack.bootstrapServers(), state)) {
            try {
                try (OutboxRouter predecessor = new OutboxRouter(config, new SimpleMeterRegistry(), clock)) {
                    predecessor.start();
                    await().atMost(TIMEOUT).until(() -> predecessor.health().isReady());
                    clock.isArmed = true;
                    raw.inTransaction(() -> raw.event("first", "sales.order-placed", "k"));
                    await().atMost(TIMEOUT).until(clock.held::isDone);
                }

                successor.start();

                assertThat(successor.health().state()).isEqualTo(Health.State.STARTING);
                assertThat(successor.health().detail())
                        .startsWith("the previous router of this process is still stopping");
            } finally {
                clock.released.complete(true);
            }
            await().atMost(TIMEOUT).until(() -> successor.health().isReady());
            raw.inTransaction(() -> raw.event("second", "sales.order-placed", "k"));
            assertThat(stack.reader().awaitCount(2, TIMEOUT, destination))
                    .extracting(record -> TopicReader.header(record, "ce_id"))
                    .containsExactly("first", "second");
        }
    }

    /** Once armed, holds each stream thread that asks for the time until it is released. */
    private static final class HoldingClock extends Clock {

        private final CompletableFuture<Boolean> held = new CompletableFuture<>();
        private final CompletableFuture<Boolean> released = new CompletableFuture<>();
        private volatile boolean isArmed;

        @Override
        public Instant instant() {
            if (isArmed && Thread.currentThread().getName().contains("-StreamThread-")) {
                held.complete(true);
                released.join();
            }
            return Instant.now();
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }
}
