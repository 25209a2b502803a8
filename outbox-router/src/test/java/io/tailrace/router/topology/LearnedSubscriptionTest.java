package io.tailrace.router.topology;

import static io.tailrace.router.topology.WaitingRowLifecycleTest.replyForSubscription;
import static io.tailrace.router.topology.WaitingRowLifecycleTest.restart;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests subscriptions that a router knows only from their replies. */
class LearnedSubscriptionTest {

    @Test
    void retriesRowAfterRestart() {
        try (RouterTestDriver driver = restart(storesWithFailedRow())) {
            driver.advance(Duration.ofMinutes(1));
            assertThat(driver.readIds("shop.billing.redelivery")).containsExactly("row1");
        }
    }

    @Test
    void forgettingRemovesTheStoredName() {
        Headers forget = Headers.empty()
                .with(HeaderName.KIND, "control")
                .with(HeaderName.CONTROL, "forget")
                .with(HeaderName.SUBSCRIPTION, RouterTestDriver.SUBSCRIPTION);
        try (RouterTestDriver driver = restart(storesWithFailedRow())) {
            assertThat(driver.storeSize("past"))
                    .as("the name and the task's clock")
                    .isGreaterThan(1);
            driver.pipe(driver.topics.retry("events"), forget, "forget-0", null);
            assertThat(driver.storeSize("past")).as("the task's clock").isOne();
        }
    }

    private static PreloadedStores storesWithFailedRow() {
        try (RouterTestDriver driver = restart(new PreloadedStores())) {
            replyForSubscription(driver, RecordKind.FAILED, "k", 1);
            return driver.copyStores();
        }
    }
}
