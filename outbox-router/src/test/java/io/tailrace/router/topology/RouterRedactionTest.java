package io.tailrace.router.topology;

import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CE_TYPE;
import static io.tailrace.contract.header.HeaderName.CONTENT_TYPE;
import static io.tailrace.contract.header.HeaderName.DESTINATION;
import static io.tailrace.contract.header.HeaderName.ERROR_MESSAGE;
import static io.tailrace.contract.header.HeaderName.ERROR_STACK;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.ORIGIN_OFFSET;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.RedactConfig.Scrub;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Default;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Tests that secrets are redacted in the audit feed and dead letters, and that scrubbing is requested for finished
 * rows.
 */
class RouterRedactionTest {

    private static final String SECRET = "4711-0042";
    private static final String PAYLOAD_OF_A = "{ \"card\" : \"%s\", \"total\": 1e2,\"total\":3 }".formatted(SECRET);

    private static final String FEED = "shop.audit-feed";
    private static final String DESTINATION_TOPIC = "shop.events.sales";
    private static final String DLQ = "shop.events.dlq";
    private static final String RETRY = "shop.events.retry";

    private static final RedactConfig CARDS = new RedactConfig(
            Map.of("sales.*", List.of("card", "headers.api-key")),
            Map.of("ship-order", List.of("card", "headers.*")),
            Scrub.ON_DONE);

    private static final RoutesConfig ROUTES =
            new RoutesConfig(Default.CONTEXT, List.of(new Rule("stock.noisy", "noise", false)));

    @Test
    void auditCopyRedactsSecretsAndPreservesOtherBytes() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            event(driver, "a", "sales.order-placed", PAYLOAD_OF_A);

            assertThat(driver.read(DESTINATION_TOPIC))
                    .singleElement()
                    .satisfies(out -> assertThat(out.value()).isEqualTo(PAYLOAD_OF_A));
            RouterTestDriver.OutputRecord copy = readSingle(driver, FEED);
            assertThat(copy.value()).isEqualTo("{ \"card\" : null, \"total\": 1e2,\"total\":3 }");
            assertThat(copy.key()).isEqualTo("k");
            assertThat(copy.text(DESTINATION)).isEqualTo(DESTINATION_TOPIC);
            assertThat(copy.text(PAYLOAD)).isEqualTo("inline");
            assertThat(copy.headers().text("region")).contains("eu");
            assertThat(fullText(copy)).doesNotContain(SECRET).contains("api-key");
        }
    }

    @Test
    void requestNamesTheSubscriptionsThatGotTheEvent() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            Map<String, Enrollment.Span> spans =
                    Map.of("sales.refunded", Enrollment.Span.ADDED.endedAt(Instant.parse("2100-01-01T00:00:00Z")));
            driver.enrollments = Map.of(
                    new Enrollments.Key("refunds", "shop"),
                    new Enrollment("refunds", OnDeadLetter.AUTO, spans, Patterns.NONE, true, Optional.empty()));
            event(driver, "a", "sales.refunded", PAYLOAD_OF_A);
            event(driver, "b", "sales.order-placed", PAYLOAD_OF_A);

            assertThat(driver.readIds("shop.subscription-stream")).containsExactly("a");
            assertThat(driver.read(RETRY))
                    .map(request -> request.text(HeaderName.CE_TYPE) + " "
                            + request.headers().text(HeaderName.ADDRESSES).orElse("-"))
                    .containsExactly("sales.refunded refunds", "sales.order-placed -");
        }
    }

    @Test
    void eventWithoutSecretsIsAuditedUnchangedUnlessDisabled() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            event(driver, "a", "stock.counted", "not even JSON " + SECRET);
            event(driver, "b", "stock.noisy", "{}");

            assertThat(readSingle(driver, FEED).value()).isEqualTo("not even JSON " + SECRET);
            assertThat(driver.readIds("noise")).containsExactly("b");
            assertThat(driver.readIds(RETRY)).as("no scrub request").isEmpty();
        }
        try (RouterTestDriver driver =
                new RouterTestDriver(new RoutesConfig(Default.CONTEXT, false, List.of()), CARDS)) {
            event(driver, "a", "stock.counted", "{}");
            assertThat(driver.readIds("shop.events.stock")).containsExactly("a");
            assertThat(driver.readIds(FEED)).isEmpty();
        }
    }

    @Test
    void auditCopyOmitsUnparsablePayload() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            event(driver, "a", "sales.order-placed", "{\"card\":\"" + SECRET);

            assertThat(driver.readIds(DESTINATION_TOPIC)).containsExactly("a");
            RouterTestDriver.OutputRecord copy = readSingle(driver, FEED);
            assertThat(copy.value()).isNull();
            assertThat(copy.text(PAYLOAD)).isEqualTo("omitted");
            assertThat(copy.text(DESTINATION)).isEqualTo(DESTINATION_TOPIC);
            assertThat(fullText(copy)).doesNotContain(SECRET);
        }
    }

    @Test
    void deadLetterWithSecretsHasOriginInsteadOfPayload() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            Headers wrongVersion = headers("a", "sales.order-placed", RecordKind.EVENT).toBuilder()
                    .put(HeaderName.CE_EVENTVERSION, "0")
                    .build();
            driver.pipe("shop.raw.events", wrongVersion.without(HeaderName.CE_PARTITIONKEY), "a", PAYLOAD_OF_A);
            // An event with an invalid name may have secrets under any rule.
            Headers invalid = headers("b", "sales order", RecordKind.EVENT).without(HeaderName.CE_PARTITIONKEY);
            driver.pipe("shop.raw.events", invalid, "b", PAYLOAD_OF_A);
            event(driver, "c", "stock.counted.v2", PAYLOAD_OF_A);

            List<RouterTestDriver.OutputRecord> deadLetters = driver.read(DLQ);
            assertThat(deadLetters).hasSize(2).allSatisfy(deadLetter -> {
                assertThat(deadLetter.value()).isEmpty();
                assertThat(deadLetter.text(PAYLOAD)).isEqualTo("omitted");
                assertThat(fullText(deadLetter)).doesNotContain(SECRET).contains("api-key");
            });
            assertThat(deadLetters.get(0).text(REASON)).isEqualTo("version-mismatch");
            assertThat(deadLetters.get(1).text(ORIGIN_OFFSET)).isEqualTo("1");
            assertThat(driver.readIds(FEED)).as("only delivered events").containsExactly("c");
        }
    }

    @Test
    void deadReplyIsRedactedIncludingErrorText() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            Headers reply = headers("cmd", "ship-order", RecordKind.DEAD).toBuilder()
                    .put(HeaderName.SEQ, "1:0")
                    .put(HeaderName.TURN, 1)
                    .put(HeaderName.PLACE, "1:5")
                    .put(REASON, "rejected")
                    .put(ERROR_MESSAGE, "no such card: " + SECRET)
                    .put(ERROR_STACK, "E: no such card: " + SECRET + "\n  at x")
                    .build();
            driver.pipe("shop.commands.retry", reply, "k", PAYLOAD_OF_A);

            RouterTestDriver.OutputRecord deadLetter = readSingle(driver, "shop.commands.dlq");
            assertThat(deadLetter.text(ERROR_MESSAGE)).isEqualTo("no such card: [redacted]");
            assertThat(deadLetter.value()).isEmpty();
            assertThat(fullText(deadLetter)).doesNotContain(SECRET);
        }
    }

    /** The blocked row may have another name, and therefore other redaction rules. */
    @Test
    void unknownBlockerIsDispatchedWithoutDataOfBlockedRow() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            reply(driver, RecordKind.FAILED, 1, Map.of(WAIT, "1000"));
            for (int revision = 2; revision <= 3; revision++) {
                driver.advance(Duration.ofSeconds(30));
                assertThat(driver.readIds("shop.commands.redelivery")).containsExactly("b");
                reply(driver, RecordKind.BEHIND, revision, Map.of(BEHIND, "a"));
            }
            RouterTestDriver.OutputRecord dispatched = readSingle(driver, "shop.commands.redelivery");
            assertThat(dispatched.id()).isEqualTo("a");
            assertThat(dispatched.key()).isEqualTo("k");
            assertThat(dispatched.text(TURN)).as("below any stamped revision").isEqualTo("0");
            assertThat(dispatched.headers().entries())
                    .extracting(Headers.Entry::key)
                    .doesNotContain("api-key", "region", "ce_time", "content-type", "tailrace-xid");
            assertThat(dispatched.text(CE_TYPE)).isEmpty();
            assertThat(dispatched.text(SEQ)).isEqualTo("1:0");

            // Without a name, any rule may apply. Once the executor reports the name, that name's rules apply.
            for (String name : List.of("", "ship-order")) {
                Headers dead = dispatched.headers().toBuilder()
                        .put(KIND, RecordKind.DEAD.text())
                        .put(CE_TYPE, name)
                        .put(TURN, name.isEmpty() ? 4 : 5)
                        .put(PLACE, "1:5")
                        .put(REASON, "rejected")
                        .put(PAYLOAD, "inline")
                        .put(CONTENT_TYPE, "application/json")
                        .build();
                driver.pipe("shop.commands.retry", dead, "k", PAYLOAD_OF_A);
                RouterTestDriver.OutputRecord deadLetter = readSingle(driver, "shop.commands.dlq");
                assertThat(deadLetter.key()).isEqualTo("a");
                assertThat(deadLetter.text(CE_TYPE)).isEqualTo(name);
                assertThat(deadLetter.text(PAYLOAD)).isEqualTo("omitted");
                assertThat(fullText(deadLetter)).doesNotContain(SECRET);
            }
        }
    }

    private static void reply(
            RouterTestDriver driver, RecordKind kind, int revision, Map<HeaderName, String> extraHeaders) {
        Headers.Builder headers = headers("b", "send-mail", kind).toBuilder()
                .put(SEQ, "1:9")
                .put(TURN, revision)
                .put(PLACE, "1:11");
        extraHeaders.forEach(headers::put);
        driver.pipe("shop.commands.retry", headers.build(), "k", "{}");
    }

    @Test
    void deliveryRequestsScrubAndRouterIgnoresTheRequest() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            event(driver, "a", "sales.order-placed", PAYLOAD_OF_A);

            RouterTestDriver.OutputRecord scrubRequest = readSingle(driver, RETRY);
            assertThat(scrubRequest.text(KIND)).isEqualTo("done");
            assertThat(scrubRequest.id()).isEqualTo("a");
            assertThat(fullText(scrubRequest)).doesNotContain(SECRET);
            driver.pipe(RETRY, scrubRequest.headers(), "k", null);
            assertThat(driver.readIds(DESTINATION_TOPIC)).containsExactly("a");
            assertThat(driver.readIds(DLQ)).isEmpty();
        }
        try (RouterTestDriver driver =
                new RouterTestDriver(ROUTES, new RedactConfig(CARDS.events(), CARDS.commands(), Scrub.NEVER))) {
            event(driver, "a", "sales.order-placed", PAYLOAD_OF_A);
            assertThat(driver.readIds(RETRY)).isEmpty();
        }
    }

    /** Otherwise the row would be scrubbed only when it is due, which may be never. */
    @Test
    void cancellingScheduledCommandRequestsScrub() {
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, CARDS)) {
            driver.sendControl("cancel", "a", "k", 0, null, null);
            driver.reply(RecordKind.FAILED, "on its lane", "other", 1, "1:10", Map.of(HeaderName.WAIT, "60000"));
            driver.sendControl("cancel", "on its lane", "other", 1, "1:10", null);

            RouterTestDriver.OutputRecord scrubRequest = readSingle(driver, "shop.commands.retry");
            assertThat(scrubRequest.text(KIND)).isEqualTo("done");
            assertThat(scrubRequest.id()).isEqualTo("a");
            assertThat(scrubRequest.text(HeaderName.TURN))
                    .as("the revision marks the row as a command")
                    .isEqualTo("0");
            assertThat(scrubRequest.text(HeaderName.XID))
                    .as("the cancelling transaction may not be visible yet")
                    .isEqualTo("77");
            driver.pipe("shop.commands.retry", scrubRequest.headers(), "k", null);
            assertThat(driver.readIds("shop.commands.dlq")).isEmpty();
        }
        try (RouterTestDriver driver = new RouterTestDriver(ROUTES, RedactConfig.NONE)) {
            driver.sendControl("cancel", "a", "k", 0, null, null);
            assertThat(driver.readIds("shop.commands.retry")).isEmpty();
        }
    }

    private static void event(RouterTestDriver driver, String id, String name, String payload) {
        driver.pipe("shop.raw.events", headers(id, name, RecordKind.EVENT), "k", payload);
    }

    private static Headers headers(String id, String name, RecordKind kind) {
        return RouterTestDriver.rawHeaders(id, name, "k", kind).toBuilder()
                .add("api-key", Bytes.utf8(SECRET))
                .add("region", Bytes.utf8("eu"))
                .build();
    }

    private static RouterTestDriver.OutputRecord readSingle(RouterTestDriver driver, String topic) {
        List<RouterTestDriver.OutputRecord> out = driver.read(topic);
        assertThat(out).hasSize(1);
        return out.get(0);
    }

    /** Returns the record's key, value and headers as one string. */
    private static String fullText(RouterTestDriver.OutputRecord out) {
        return out.headers().entries().stream()
                .map(entry -> entry.key() + "="
                        + (entry.value() == null ? "" : entry.value().utf8()))
                .collect(Collectors.joining("\n", out.key() + "\n" + out.value() + "\n", ""));
    }
}
