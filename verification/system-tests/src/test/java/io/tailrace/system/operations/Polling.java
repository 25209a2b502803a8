package io.tailrace.system.operations;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.awaitility.core.ConditionFactory;

/** Waits for conditions that are costly to check, because they run a verb or open Kafka clients. */
final class Polling {

    private Polling() {}

    /** The condition must stay true once it is, because half a second passes between two checks. */
    static ConditionFactory awaitCostly() {
        return await().pollDelay(Duration.ofMillis(100)).pollInterval(Duration.ofMillis(500));
    }
}
