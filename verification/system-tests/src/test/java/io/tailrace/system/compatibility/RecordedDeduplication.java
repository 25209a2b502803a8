package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.TestApplication;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Creates the pending commands with a {@code dedup_key} of a recorded installation, and checks them in a restored one.
 * Each command's ordering key is its {@code dedup_key}. Not thread-safe.
 */
final class RecordedDeduplication {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String SWITCH = "indexed";

    /** @param tenant empty for none */
    private record Request(String key, String mode, String tenant, String runAt) {}

    /** Its first command awaits a retry, and its second is queued under the paired key. */
    private static final Request QUEUED = new Request("catalog", "queue", "north", "now");

    /** Another tenant has used the key of a pending command before. */
    private static final Request FINISHED = new Request("report", "ignore", "north", "now");

    private static final List<Request> SCHEDULED = List.of(
            new Request("report", "ignore", "south", "2999-01-01"), new Request("cleanup", "ignore", "", "2999-01-01"));

    private final TestApplication app;

    RecordedDeduplication(TestApplication app) {
        this.app = app;
    }

    /** Needs all parts running. */
    void create() throws SQLException {
        schedule(FINISHED, "{\"n\":1}");
        schedule(QUEUED, "{\"n\":1,\"unless\":\"" + SWITCH + "\"}");
        await("a completed command and a failed one")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT count(*) FROM " + TestApplication.COMMANDS
                                        + " WHERE ordering_key IN ('catalog', 'report') AND (status = 'COMPLETED' OR attempts > 0)")
                        == 2);
        assertThat(schedule(QUEUED, "{\"n\":2}")).startsWith("SCHEDULED");
        for (Request request : SCHEDULED) {
            assertThat(schedule(request, "{\"n\":2}")).startsWith("SCHEDULED");
        }
    }

    /** Must run before an executor starts, which would lock the commands now and then. */
    void assertRepeatsFindRecordedCommands() throws SQLException {
        assertRepeatIsIgnored(QUEUED);
        for (Request request : SCHEDULED) {
            assertRepeatIsIgnored(request);
        }
    }

    void assertEachRunsOnce() throws SQLException {
        assertThat(app.effectsOf(QUEUED.key()))
                .as("runs before the retry succeeds")
                .isEmpty();
        app.switchOn(SWITCH);
        for (Request request : SCHEDULED) {
            assertThat(app.queryString("SELECT tailrace.run_command_now('" + waitingId(request) + "')"))
                    .isEqualTo("OK");
        }
        await("the commands with a dedup_key").atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(app.effectsOf("catalog")).containsExactly(1, 2);
            assertThat(app.effectsOf("report")).containsExactly(1, 2);
            assertThat(app.effectsOf("cleanup")).containsExactly(2);
        });
        assertThat(schedule(QUEUED, "{\"n\":4}"))
                .as("a request after the queued run")
                .startsWith("SCHEDULED");
    }

    private void assertRepeatIsIgnored(Request request) throws SQLException {
        assertThat(schedule(request, "{\"n\":3}")).as("%s", request).isEqualTo("IGNORED " + waitingId(request));
    }

    private String waitingId(Request request) throws SQLException {
        return app.queryString("SELECT id FROM %s WHERE ordering_key = '%s' AND payload->>'n' = '2'"
                .formatted(TestApplication.COMMANDS, request.key()));
    }

    /** Returns the outcome and the id. */
    private String schedule(Request request, String payload) throws SQLException {
        return app.queryString(
                """
                SELECT outcome || ' ' || scheduled FROM tailrace.schedule_command('shop.work', '%1$s', '%2$s',
                    ordering_key => '%1$s', tenant_id => nullif('%3$s', ''), run_at => '%4$s', payload => '%5$s')""".formatted(request.key(), request.mode(), request.tenant(), request.runAt(), payload));
    }
}
