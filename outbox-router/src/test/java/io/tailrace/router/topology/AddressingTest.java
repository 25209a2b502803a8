package io.tailrace.router.topology;

import static io.tailrace.router.topology.RouterTestDriver.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which events the router copies to the subscriptions' stream, and for whom. */
class AddressingTest {

    private static final String STREAM = "shop.subscription-stream";

    private final RouterTestDriver driver = new RouterTestDriver(RoutesConfig.Default.CONTEXT);
    private final Map<Enrollments.Key, Enrollment> enrolled = new HashMap<>();

    @AfterEach
    void close() {
        driver.close();
    }

    @Test
    void anEventIsCopiedOnceForAllSubscriptionsOfItsSourceThatTakeIt() {
        driver.sendEvent("before", "sales.placed", "k");
        enroll("crm", "shop", taking("crm", "sales.placed"));
        enroll("billing", "shop", taking("billing", "sales.*"));
        enroll("invoicing", "shop", taking("billing", "sales.*"));
        enroll("archive", "books", taking("archive", "*"));

        driver.sendEvent("both", "sales.placed", "k");
        driver.sendEvent("none", "stock.moved", "k");
        driver.sendEvent("one", "sales.paid", null);

        assertThat(driver.read(STREAM))
                .map(out -> String.join(" ", out.key(), out.text(HeaderName.ADDRESSES), out.value()))
                .containsExactly("k billing,crm payload of both", "one billing payload of one");
        assertThat(driver.read("shop.events.sales"))
                .hasSize(3)
                .noneMatch(out -> out.headers().has(HeaderName.ADDRESSES));
        assertThat(driver.read("shop.audit-feed"))
                .noneMatch(out -> out.text(HeaderName.DESTINATION).contains(STREAM));
        assertThat(driver.read("shop.events.dlq")).isEmpty();
    }

    @Test
    void anEndedPatternTakesTheEventsThatWereCommittedUntilItsEnd() {
        enroll("billing", "shop", taking("billing", "sales.*", Enrollment.Span.ADDED.endedAt(START)));
        driver.advance(Duration.ofDays(1));

        Headers late = RouterTestDriver.rawHeaders("late", "sales.placed", "k", RecordKind.EVENT)
                .with(HeaderName.CE_TIME, START.plusMillis(1).toString());
        driver.sendEvent("in time", "sales.placed", "k");
        driver.pipe(driver.topics.rawEvents(), late, "k", "{}");

        assertThat(driver.readIds(STREAM)).containsExactly("in time");
    }

    @Test
    void theEngineCanOnlyAddTheAddressOfAnEnrolledSubscription() {
        enroll("invoicing", "shop", taking("billing", "sales.paid"));
        enroll("crm", "shop", taking("crm", "sales.placed"));

        Headers declared = RouterTestDriver.rawHeaders("a", "sales.placed", "k", RecordKind.EVENT)
                .with(HeaderName.TAKERS, "invoicing,forgotten");
        driver.pipe(driver.topics.rawEvents(), declared, "k", "{}");

        assertThat(driver.read(STREAM))
                .map(out -> out.text(HeaderName.ADDRESSES))
                .containsExactly("billing,crm");
        assertThat(driver.read("shop.events.sales"))
                .singleElement()
                .matches(out -> !out.headers().has(HeaderName.TAKERS));
    }

    @Test
    void whileTheStreamIsDownOnlyTheKeysOfSubscribedEventsWait() {
        enroll("billing", "shop", taking("billing", "sales.placed"));
        driver.destinations.put(STREAM, DestinationStatus.down(DestinationStatus.State.FORBIDDEN, "no right"));

        driver.sendEvent("subscribed", "sales.placed", "k");
        driver.sendEvent("behind", "sales.paid", "k");
        driver.sendEvent("free", "sales.paid", "other");
        assertThat(driver.readIds("shop.events.sales")).containsExactly("free");

        driver.destinations.clear();
        driver.advance(Duration.ofMinutes(1));
        assertThat(driver.readIds("shop.events.sales")).containsExactly("subscribed", "behind");
        assertThat(driver.readIds(STREAM)).containsExactly("subscribed");
    }

    private static Enrollment taking(String address, String pattern) {
        return taking(address, pattern, Enrollment.Span.ADDED);
    }

    private static Enrollment taking(String address, String pattern, Enrollment.Span span) {
        return new Enrollment(address, OnDeadLetter.AUTO, Map.of(pattern, span), Patterns.NONE, true, Optional.empty());
    }

    private void enroll(String subscription, String source, Enrollment enrollment) {
        enrolled.put(new Enrollments.Key(subscription, source), enrollment);
        driver.enrollments = Map.copyOf(enrolled);
        driver.pipe(driver.topics.retry(Topics.EVENTS), Addresses.NOTICE, "notice", null);
    }
}
