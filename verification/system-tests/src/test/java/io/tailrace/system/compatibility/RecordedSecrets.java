package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestPipeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Stores a secret's path, events that wait to be scrubbed and a corrected payload in a recorded installation, and checks
 * in a restored one that they still apply. Not thread-safe.
 */
final class RecordedSecrets {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String SUBSCRIPTION = "payments";
    private static final String EVENT = "till.paid";
    private static final String KEY = "till";
    private static final String CARD = "4111111111111111";
    private static final int WRONG = -2;

    record Payment(int n, String card) {}

    private final List<Payment> handled = new CopyOnWriteArrayList<>();
    private final TestPipeline pipeline;

    RecordedSecrets(TestPipeline pipeline) {
        this.pipeline = pipeline;
    }

    static PipelineSettings settingsBefore(PipelineSettings settings) {
        return settingsAfter(settings).secret("events", EVENT, "card");
    }

    /** Lacks the secret, which only the database knows. */
    static PipelineSettings settingsAfter(PipelineSettings settings) {
        return settings.route("till.*")
                .subscription(SUBSCRIPTION, EVENT)
                .with("subscriptions." + SUBSCRIPTION + ".from", "earliest");
    }

    /** Handles the first event, rejects the wrong one, and lets its correction wait. */
    EventHandler handlerBefore() {
        return EventHandler.of(SUBSCRIPTION, "*", Payment.class, (payment, _) -> switch (payment.n()) {
            case 1 -> Result.success();
            case WRONG -> Result.rejected("the number is negative");
            default -> Result.unavailable("bank", Duration.ofSeconds(1));
        });
    }

    EventHandler handlerAfter() {
        return EventHandler.of(SUBSCRIPTION, "*", Payment.class, (payment, _) -> {
            handled.add(payment);
            return Result.success();
        });
    }

    /** Leaves a scrubbed event, a corrected one that waits, and a third behind it. Needs all parts running. */
    void create(Path directory) throws SQLException, IOException {
        insert(1);
        String wrong = insert(WRONG);
        insert(3);
        await("the dead letter")
                .atMost(TIMEOUT)
                .until(() -> !pipeline.deadLetters()
                        .list(SUBSCRIPTION, DeadLetterFilter.ALL)
                        .isEmpty());
        Path corrected = Files.writeString(directory.resolve("corrected.json"), payload(2));
        pipeline.run("dlq replay " + wrong + " --by tester --payload-file " + corrected);
        await("the waiting correction and scrubs").atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(texts("SELECT status FROM tailrace.delivery WHERE event_id = '" + wrong + "'"))
                    .containsExactly("PENDING");
            assertThat(copiesOfSecret()).hasSize(3);
            assertThat(texts("SELECT id FROM tailrace.waiting_scrub")).hasSize(2);
        });
    }

    void assertCorrectionRunsAndSecretsAreErased() throws SQLException {
        insert(4);
        await("the last event").atMost(TIMEOUT).until(() -> handled.contains(new Payment(4, CARD)));
        assertThat(handled).containsExactly(new Payment(2, CARD), new Payment(3, CARD), new Payment(4, CARD));
        await("the scrubs").atMost(TIMEOUT).untilAsserted(() -> {
            // An executor looks at the events of an old archive only once an hour.
            pipeline.stack().execute("UPDATE tailrace.waiting_scrub SET due_at = now()");
            assertThat(copiesOfSecret()).isEmpty();
        });
        assertThat(texts("SELECT subscription FROM tailrace.corrected_payload"))
                .as("the erased correction, which keeps the original from coming back")
                .containsExactly(SUBSCRIPTION);
    }

    private List<String> copiesOfSecret() throws SQLException {
        return texts("""
                SELECT payload FROM (SELECT payload::text FROM tailrace.outbox
                    UNION ALL SELECT convert_from(payload, 'UTF8') FROM tailrace.corrected_payload) stored
                WHERE strpos(payload, '%s') > 0""".formatted(CARD));
    }

    private String insert(int n) throws SQLException {
        return texts(
                        "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('%s', '%s', '%s') RETURNING id"
                                .formatted(EVENT, KEY, payload(n)))
                .getFirst();
    }

    private static String payload(int n) {
        return "{\"n\":%d,\"card\":\"%s\"}".formatted(n, CARD);
    }

    private List<String> texts(String query) throws SQLException {
        return new SqlRunner(pipeline.stack().jdbcUrl()).texts(query);
    }
}
