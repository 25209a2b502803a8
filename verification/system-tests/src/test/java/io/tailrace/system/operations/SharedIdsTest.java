package io.tailrace.system.operations;

import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.operations.verify.Verdict.DISCARDED;
import static io.tailrace.operations.verify.Verdict.MISSING;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.Polling.awaitCostly;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A subscription handles each id once. These tests show how an operator learns of the other events with that id. */
@RealParts
@Tag("long")
class SharedIdsTest {

    private static final String INSERT =
            "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, event_version, tenant_id) VALUES ('%s', %s)";
    private static final String EMIT = "SELECT tailrace.emit('sales.emitted', '%s', '%s', id => '%s')";

    private static final String FIRST = "'sales.placed', 'order-1', '{\"n\": 1}', NULL, 'acme'";
    private static final String OTHER_KEY = "'sales.placed', 'order-2', '{\"n\": 1}', NULL, 'acme'";
    private static final String OTHER_PAYLOAD = "'sales.placed', 'order-1', '{\"n\": 2}', NULL, 'acme'";

    private final UUID id = UUID.randomUUID();
    private int sent;

    @Test
    void reportsEachDifferentEventUntilItIsAccepted(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = start(stack)) {
            send(
                    pipeline,
                    insert(id, FIRST),
                    insert(id, FIRST),
                    insert(id, "'sales.placed', 'order-1', '{\"n\": 1}', 1, 'acme'"),
                    insert(id, OTHER_KEY),
                    insert(id, OTHER_KEY),
                    insert(id, OTHER_PAYLOAD),
                    insert(id, "'sales.paid', 'order-1', '{\"n\": 1}', NULL, 'acme'"),
                    insert(id, "'sales.placed', 'order-1', '{\"n\": 1}', 2, 'acme'"),
                    insert(id, "'sales.placed', 'order-1', '{\"n\": 1}', NULL, 'globex'"));

            assertThat(VerifiedPipeline.counts(pipeline.report(), BILLING))
                    .isEqualTo(Map.of(DELIVERED, 1L, MISSING, 5L));
            String output = pipeline.expectWrong("missing billing", Collections.nCopies(5, id));
            assertThat(output).contains("key=order-2", "with new ids").doesNotContain("--resend");
            awaitMissing(pipeline, 5);

            pipeline.mend(output);
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, DISCARDED, 5L));
            assertThat(new VerifyRecords(pipeline.parts.config()).read().alarm())
                    .isEmpty();
            awaitMissing(pipeline, 0);

            send(pipeline, insert(id, "'sales.placed', 'order-3', '{}', NULL, 'acme'"));
            assertThat(pipeline.report().findings()).map(Finding::key).containsExactly("order-3");
        }
    }

    @Test
    void comparesWithAFirstEventThatLiesBeforeTheWindow(Stack stack) throws SQLException {
        UUID emitted = UUID.randomUUID();
        UUID fast = UUID.randomUUID();
        UUID gone = UUID.randomUUID();
        UUID scrubbed = UUID.randomUUID();
        UUID copied = UUID.randomUUID();
        String secret = "'sales.secret', 'order-1', '{\"card\": \"4111\"}', NULL, NULL";
        String[] firsts = {
            insert(id, FIRST),
            EMIT.formatted("order-1", "{\"n\": 1}", emitted),
            insert(fast, FIRST),
            insert(gone, FIRST),
            insert(scrubbed, secret),
            insert(copied, secret)
        };
        try (VerifiedPipeline pipeline = start(stack)) {
            send(pipeline, firsts);
            stack.execute(
                    // As the fast path, a purge and a router that does not know the subscription leave the tables.
                    "UPDATE tailrace.delivery SET raw_partition = NULL, raw_offset = NULL WHERE event_id IN ('%s', '%s')"
                            .formatted(fast, gone),
                    "DELETE FROM tailrace.outbox WHERE id = '%s'".formatted(gone),
                    "UPDATE tailrace.outbox SET payload = '{\"card\": null}' WHERE event_name = 'sales.secret'");

            Instant since = Instant.now();
            // The copy leaves out the headers, because a row with the mark of scrubbing is not delivered.
            firsts[5] = """
                    INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, occurred_at)
                    SELECT id, event_name, ordering_key, payload, occurred_at FROM tailrace.outbox WHERE id = '%s'""".formatted(copied);
            send(pipeline, firsts);
            assertThat(reportWithoutMargin(pipeline, since).findings()).isEmpty();

            since = Instant.now();
            send(
                    pipeline,
                    insert(id, OTHER_PAYLOAD),
                    EMIT.formatted("order-1", "{\"n\": 2}", emitted),
                    insert(fast, OTHER_PAYLOAD),
                    insert(gone, OTHER_KEY),
                    insert(scrubbed, secret.replace("4111", "5500")));
            VerifyReport report = reportWithoutMargin(pipeline, since);
            assertThat(report.findings()).map(Finding::id).containsExactlyInAnyOrder(id, emitted, fast, gone, scrubbed);
            assertThat(VerifiedPipeline.counts(report, BILLING)).isEqualTo(Map.of(MISSING, 5L));
        }
    }

    @Test
    void traceShowsNoOtherEventsCompletion(Stack stack) throws SQLException {
        UUID emitted = UUID.randomUUID();
        UUID sameKey = UUID.randomUUID();
        try (VerifiedPipeline pipeline = start(stack)) {
            send(
                    pipeline,
                    insert(id, FIRST),
                    insert(id, OTHER_KEY),
                    EMIT.formatted("order-3", "{}", emitted),
                    EMIT.formatted("order-4", "{}", emitted),
                    insert(sameKey, "'sales.placed', 'order-5', '{\"n\": 1}', NULL, NULL"),
                    insert(sameKey, "'sales.placed', 'order-5', '{\"n\": 2}', NULL, NULL"));

            assertThat(pipeline.parts.run("trace order-1"))
                    .contains("Completed")
                    .doesNotContain("Skipped");
            assertThat(pipeline.parts.run("trace order-2"))
                    .contains("Skipped: a different event has its id", "1 skipped")
                    .doesNotContain("Completed");
            assertThat(pipeline.parts.run("trace " + id)).contains("Completed", "Skipped");
            assertThat(pipeline.parts.run("trace order-4")).contains("Skipped", "1 skipped");
            assertThat(pipeline.parts.run("trace order-5")).contains("for only one of the events with this id");
        }
    }

    private static VerifiedPipeline start(Stack stack) throws SQLException {
        VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .secret("events", "sales.secret", "card")
                        .with("verify.every", "1s"));
        pipeline.startExecutor();
        pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        pipeline.awaitStream(BILLING);
        return pipeline;
    }

    private static String insert(UUID id, String values) {
        return INSERT.formatted(id, values);
    }

    /** Sends each event when the subscription has read the one before, because different keys have no order. */
    private void send(VerifiedPipeline pipeline, String... statements) throws SQLException {
        for (String statement : statements) {
            pipeline.stack.execute(statement);
            long offset =
                    pipeline.awaitRecords(pipeline.stream, ++sent).get(sent - 1).offset();
            awaitCostly().atMost(TIMEOUT).until(() -> pipeline.hasRead(BILLING, offset));
        }
    }

    private static VerifyReport reportWithoutMargin(VerifiedPipeline pipeline, Instant since) {
        return new Verifier(pipeline.parts.config(), Clock.systemUTC(), _ -> {})
                .run(new VerifyRequest(
                        new TimeWindow(since, Instant.MAX),
                        pipeline.parts.config().router().routes(),
                        Set.of(),
                        VerifyRequest.DEFAULT_PATIENCE,
                        VerifyRequest.DEFAULT_SCAN_BYTES,
                        Duration.ZERO,
                        0));
    }

    /** Runs upkeep until a pass has ended with this value in the metric of the alert. */
    private static void awaitMissing(VerifiedPipeline pipeline, double rows) {
        MeterRegistry registry = new SimpleMeterRegistry();
        Duration never = Duration.ofDays(1);
        Rhythm rhythm = new Rhythm(Duration.ZERO, Duration.ofSeconds(1), never, never, never);
        try (Upkeep upkeep = new Upkeep(pipeline.parts.config(), rhythm, registry, Clock.systemUTC())) {
            upkeep.start();
            await().atMost(TIMEOUT)
                    .until(() ->
                            registry.get("tailrace.upkeep.verify.pass").timer().count() > 0);
            assertThat(registry.get("tailrace.upkeep.wrong.rows")
                            .tag("verdict", "missing")
                            .gauge()
                            .value())
                    .isEqualTo(rows);
        }
    }
}
