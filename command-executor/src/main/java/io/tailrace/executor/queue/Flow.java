package io.tailrace.executor.queue;

import io.tailrace.kafka.offsets.FlowProgress;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one name and tenant. Flows take turns for the workers.
 *
 * @param tenant null for the rows without a tenant
 */
public record Flow(String name, @Nullable String tenant) {

    /** Visits the buckets of {@link FlowProgress} that a row of this flow holds back. */
    void forEachBucket(IntConsumer action) {
        action.accept(FlowProgress.nameBucket(name));
        action.accept(FlowProgress.flowBucket(name, tenant));
    }
}
