package io.tailrace.router.topology;

import static io.tailrace.contract.header.HeaderName.DESTINATION;
import static io.tailrace.contract.header.HeaderName.ERROR_MESSAGE;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.REPLAY_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Default;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.topology.RouterTestDriver.OutputRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that an event which was received from another service reaches only the private topic. */
class ReceivedRoutingTest {

    private static final String PRIVATE = "shop.subscription-stream";
    private static final String DLQ = "shop.events.dlq";
    private static final String SOLD = "sales.order-placed";
    private static final UUID A = new UUID(0, 1);
    private static final UUID B = new UUID(0, 2);

    private static final RoutesConfig ROUTES =
            new RoutesConfig(Default.CONTEXT, List.of(new Rule("sales.*", "orders", true)));

    @Test
    void markedRowPassesNoRuleAndItsCopiedHeadersDo() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, RedactConfig.NONE)) {
            send(driver, row(A, SOLD, A, ""));
            send(driver, row(B, SOLD, A, ""));

            assertThat(driver.read(PRIVATE)).singleElement().satisfies(out -> {
                assertThat(out.id()).isEqualTo(A.toString());
                assertThat(out.key()).isEqualTo("k");
                assertThat(out.value()).isEqualTo("{\"card\":1}");
                assertThat(out.headers().text("api-key")).contains("secret");
            });
            assertThat(driver.readIds("orders")).containsExactly(B.toString());

            OutputRecord copy = driver.read("shop.audit-feed").get(0);
            assertThat(copy.value()).isNull();
            assertThat(copy.text(PAYLOAD)).isEqualTo("omitted");
            assertThat(copy.text(DESTINATION)).isEqualTo(PRIVATE);
            assertThat(copy.headers().text("api-key")).isEmpty();
            assertThat(Received.of(copy.headers())).isPresent();
        }
    }

    @Test
    void aRowThatASubscriptionTakesIsWrittenOnceAndOnlyToTheStream() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, RedactConfig.NONE)) {
            Enrollment billing = new Enrollment(
                    "billing",
                    OnDeadLetter.AUTO,
                    Map.of(SOLD, Enrollment.Span.ADDED),
                    Patterns.NONE,
                    true,
                    Optional.empty());
            driver.enrollments = Map.of(new Enrollments.Key("billing", "shop"), billing);

            send(driver, row(A, SOLD, A, ""));

            assertThat(driver.readIds("shop.inbound-events")).isEmpty();
            assertThat(driver.readIds(PRIVATE)).containsExactly(A.toString());
        }
    }

    @Test
    void markedRowsNeedNoRouteAndWaitForTheirTopicInOrder() {
        try (RouterTestDriver driver = new RouterTestDriver(Default.NONE)) {
            driver.destinations.put(PRIVATE, DestinationStatus.down(DestinationStatus.State.MISSING, "missing"));
            send(driver, row(A, SOLD, A, ""));
            send(driver, row(B, SOLD, B, ""));
            assertThat(driver.read(PRIVATE)).isEmpty();

            driver.destinations.clear();
            driver.advance(Duration.ofMinutes(1));

            assertThat(driver.readIds(PRIVATE)).containsExactly(A.toString(), B.toString());
        }
    }

    @Test
    void unreadableRecordStaysDeadAndNamesItsCause() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, RedactConfig.NONE)) {
            send(driver, row(A, Received.UNREADABLE_NAME, A, "it has no header ce_type"));
            OutputRecord letter = driver.read(DLQ).get(0);
            replay(driver, letter);

            assertThat(List.of(letter, driver.read(DLQ).get(0))).allSatisfy(each -> {
                assertThat(each.text(REASON)).isEqualTo("name-invalid");
                assertThat(each.text(ERROR_MESSAGE))
                        .isEqualTo("inbound crm cannot read the record in leads, partition 3, offset 17:"
                                + " it has no header ce_type");
            });
            assertThat(driver.read(PRIVATE)).isEmpty();
        }
    }

    @Test
    void markedRowCannotChooseATopic() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, RedactConfig.NONE)) {
            send(
                    driver,
                    row(A, VerbatimHeaders.EVENT_NAME, A, "").toBuilder()
                            .add(VerbatimHeaders.TOPIC, Bytes.utf8("orders"))
                            .build());

            assertThat(driver.read("orders")).isEmpty();
            assertThat(driver.readIds(DLQ)).containsExactly(A.toString());
        }
    }

    @Test
    void redactedDeadLetterIsReplayedToThePrivateTopic() {
        RedactConfig allHeaders =
                new RedactConfig(Map.of("*", List.of("headers.*")), Map.of(), RedactConfig.Scrub.NEVER);
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, allHeaders)) {
            driver.destinations.put(PRIVATE, DestinationStatus.writable(100, 1));
            send(driver, row(A, SOLD, A, ""));
            OutputRecord letter = driver.read(DLQ).get(0);
            assertThat(letter.text(REASON)).isEqualTo("too-large");
            assertThat(letter.text(DESTINATION)).isEqualTo(PRIVATE);

            driver.destinations.clear();
            replay(driver, letter);

            assertThat(driver.readIds(PRIVATE)).containsExactly(A.toString());
            assertThat(driver.read("orders")).isEmpty();
        }
    }

    @Test
    void tooLargeEventStopsItsKeyIfASubscriptionAsksForThat() {
        for (String name : List.of(SOLD, "ledger.posted")) {
            try (RouterTestDriver driver = RouterTestDriver.continuing(RoutesConfig.Default.CONTEXT)) {
                driver.destinations.put(PRIVATE, DestinationStatus.writable(100, 1));
                send(driver, row(A, name, A, ""));
                driver.destinations.clear();
                send(driver, row(B, name, B, ""));

                assertThat(driver.readIds(DLQ)).containsExactly(A.toString());
                assertThat(driver.read(PRIVATE)).hasSize(name.equals(SOLD) ? 1 : 0);
            }
        }
    }

    private static Headers row(UUID id, String name, UUID marked, String cause) {
        Received mark =
                new Received(marked, "crm", "leads", 3, 17, "crm/db", "1", Optional.empty(), Optional.of(cause));
        return RouterTestDriver.rawHeaders(id.toString(), name, "k", RecordKind.EVENT).toBuilder()
                .add("api-key", Bytes.utf8("secret"))
                .add(Received.HEADER, Bytes.utf8(mark.text()))
                .build();
    }

    private static void send(RouterTestDriver driver, Headers headers) {
        driver.pipe(driver.topics.rawEvents(), headers, "k", "{\"card\":1}");
    }

    private static void replay(RouterTestDriver driver, OutputRecord letter) {
        Headers headers = letter.headers().toBuilder()
                .put(KIND, RecordKind.REPLAY.text())
                .put(REPLAY_ID, "r-1")
                .put(PAYLOAD, "inline")
                .build();
        driver.pipe("shop.events.retry", headers, "k", "{\"card\":1}");
    }
}
