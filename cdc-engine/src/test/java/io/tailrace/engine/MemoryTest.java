package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the engine does not load a backlog into the heap. */
@RealParts
@Tag("long")
class MemoryTest {

    @Test
    void capturesBacklogOfLargeRowsIn512MbHeap(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("INSERT INTO tailrace.outbox (event_name, payload)"
                + " SELECT 'large.row', to_json(repeat(md5(n::text), 28000)) FROM generate_series(1, 300) n");
        try (ChildJvm engine = EngineProcess.start(stack, "512m", EngineFixture.MAX_BATCH_SIZE)) {
            engine.awaitLine(EngineProcess.READY, EngineFixture.TIMEOUT);
            assertThat(stack.reader().countAfter(300, Duration.ofSeconds(90), stack.namespace() + ".raw.events"))
                    .isEqualTo(300);
            assertThat(engine.isAlive()).isTrue();
            assertThat(engine.output()).noneMatch(line -> line.contains("OutOfMemory"));
        }
    }
}
