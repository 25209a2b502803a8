package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.schedule.Occurrence;
import io.tailrace.executor.claim.EventContent;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WebhookHeadersTest {

    private final TestRow row = new TestRow();

    @Test
    void aStrangerLearnsTheRunButNotWhoCausedIt() {
        row.headers = new Occurrence("report", Instant.parse("2030-01-01T01:00:00Z"), true).headers();

        assertThat(headers(false))
                .containsOnly(
                        entry("Idempotency-Key", TestRow.ID.toString()),
                        entry("User-Agent", "Tailrace"),
                        entry("Content-Type", "application/json"),
                        entry("X-Correlation-ID", "c-1"),
                        entry("ce-specversion", "1.0"),
                        entry("ce-id", TestRow.ID.toString()),
                        entry("ce-type", "billing.notify"),
                        entry("ce-source", "shop/orders"),
                        entry("ce-correlationid", "c-1"),
                        entry("tailrace-attempt", "2"),
                        entry("tailrace-schedule", "report"),
                        entry("tailrace-occurrence", "2030-01-01T01:00:00Z"),
                        entry("tailrace-manual", "true"));
    }

    @Test
    void theOriginIsEncodedAndTheRowsOwnHeadersStayOneValue() {
        row.key = Optional.of("Zoë 100%\r\nHost: x");
        row.headers = Map.of("Cookie", "a=b");
        Map<String, String> headers = headers(true);
        headers.keySet().removeAll(headers(false).keySet());

        assertThat(headers)
                .containsOnly(
                        entry("ce-tenantid", "north"),
                        entry("ce-userid", "u7"),
                        entry("ce-userroles", "clerk,admin"),
                        entry("ce-causationid", "k-1"),
                        entry("ce-partitionkey", "Zo%C3%AB%20100%25%0D%0AHost:%20x"),
                        entry("tailrace-headers", "{%22Cookie%22:%22a=b%22}"));
    }

    @Test
    void aReceivedEventKeepsItsSendersIdentity() {
        EventContent.RawMetadata raw = new EventContent.RawMetadata(0, 0, 1_500);
        row.event = Optional.of(new EventContent("a.b", 1, null, false, "", null, Origin.NONE, raw, false));
        Optional<Instant> time = Optional.of(Instant.parse("2020-01-01T09:00:00Z"));
        row.received = Optional.of(new Received(TestRow.ID, "crm", "leads", 0, 0, "/crm", "A 1", time, Optional.empty()));

        assertThat(headers(false))
                .contains(
                        entry("Idempotency-Key", TestRow.ID.toString()),
                        entry("ce-id", "A%201"),
                        entry("ce-source", "/crm"),
                        entry("ce-time", "2020-01-01T09:00:00Z"));

        row.received = Optional.of(
                new Received(TestRow.ID, "crm", "leads", 0, 0, "leads", "", Optional.empty(), Optional.empty()));
        assertThat(headers(false))
                .contains(entry("ce-id", TestRow.ID.toString()), entry("ce-time", "1970-01-01T00:00:01.500Z"));
    }

    @Test
    void anEventTellsItsSubscriptionTimeVersionAndReplay() {
        EventContent.RawMetadata raw = new EventContent.RawMetadata(0, 0, 1_500);
        row.event = Optional.of(new EventContent("a.b", 3, null, false, "", null, Origin.NONE, raw, false, "r-1"));

        assertThat(headers(false))
                .contains(
                        entry("tailrace-subscription", "crm"),
                        entry("ce-time", "1970-01-01T00:00:01.500Z"),
                        entry("ce-eventversion", "3"),
                        entry("tailrace-replay-id", "r-1"));
    }

    @Test
    void whatDoesNotFitIsNamedAndTheRestIsSent() {
        row.key = Optional.of("é".repeat(1_000));
        row.headers = Map.of("note", "x".repeat(4_000));

        assertThat(headers(true))
                .containsEntry("tailrace-omitted", "ce-partitionkey,tailrace-headers")
                .containsKeys("ce-id", "ce-tenantid", "ce-userroles")
                .doesNotContainKeys("ce-partitionkey", "tailrace-headers");
    }

    @Test
    void anyTextsGiveLegalHeadersOfBoundedSizeThatDecodeToThem() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            String key = text(random, 500);
            row.key = Optional.of(key);
            row.origin = new Origin(text(random, 64), text(random, 64), text(random, 512), null, null, null);
            row.headers = Map.of(text(random, 20), text(random, 500));
            Map<String, String> headers = headers(true);

            assertThat(headers.values()).allMatch(value -> value.matches("[!-~]*"));
            assertThat(headers.toString().length()).isLessThan(WebhookHeaders.MAX_CONTEXT_BYTES + 256);
            assertThat(headers).containsKeys("ce-id", "ce-type", "ce-source", "ce-tenantid");
            assertThat(URLDecoder.decode(WebhookHeaders.encode(key).replace("+", "%2B"), UTF_8))
                    .isEqualTo(key);
        }
    }

    private static String text(Random random, int maxLength) {
        int[] points = random.ints(random.nextInt(maxLength), 0, random.nextBoolean() ? 0x80 : 0xD000)
                .toArray();
        return new String(points, 0, points.length);
    }

    private Map<String, String> headers(boolean sendOrigin) {
        return WebhookHeaders.of(row, sendOrigin, Optional.empty());
    }
}
