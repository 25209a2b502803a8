package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Creates a paused tenant and commands with a {@code dedup_key} in a recorded installation, and checks them in a
 * restored one. Not thread-safe.
 */
final class RecordedTenants {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String PAUSE = "shop.*@west";

    /** @param key the ordering key, which no other command has */
    private record Request(String key, String tenant, String dedupKey) {}

    private static final Request FOR_ALL = new Request("totals", "east", "tailrace.all:totals");

    /** In 0.5.0, the first keeps the plain form of its {@code dedup_key}, and the second gets the form with its tenant. */
    private static final List<Request> SCHEDULED = List.of(
            new Request("east-index", "east", "reindex"), new Request("centre-index", "centre", "reindex"), FOR_ALL);

    private static final Request PAUSED_BEFORE = new Request("west-invoice", "west", "invoice");
    private static final Request PAUSED_AFTER = new Request("west-reminder", "west", "reminder");

    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedTenants(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    /** Must run before an executor starts, because a running one takes a moment to notice a pause. */
    void pause() {
        pipeline.run("commands pause " + PAUSE + " --by tester --why unpaid");
    }

    /** Needs all parts running. */
    void create() throws SQLException {
        for (Request request : SCHEDULED) {
            assertThat(schedule(request, "2999-01-01")).startsWith("SCHEDULED");
        }
        schedule(PAUSED_BEFORE, "now");
        awaitPaused(PAUSED_BEFORE);
    }

    void assertRepeatsFindEachTenantsCommand() throws SQLException {
        for (Request request : SCHEDULED) {
            assertThat(schedule(request, "now")).isEqualTo("IGNORED " + idOf(request));
        }
        assertThat(schedule(new Request("other-totals", "centre", FOR_ALL.dedupKey()), "now"))
                .isEqualTo("IGNORED " + idOf(FOR_ALL));
    }

    void assertPausedTenantRunsOnlyAfterResume() throws SQLException {
        schedule(PAUSED_AFTER, "now");
        for (Request request : SCHEDULED) {
            pipeline.run("commands run-now " + idOf(request));
            awaitOneRun(request);
        }
        awaitPaused(PAUSED_BEFORE);
        awaitPaused(PAUSED_AFTER);
        pipeline.run("commands resume " + PAUSE);
        awaitOneRun(PAUSED_BEFORE);
        awaitOneRun(PAUSED_AFTER);
    }

    private void awaitPaused(Request request) {
        await("the pause of " + request.key())
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(pipeline.run("commands list -o json --key " + request.key()))
                        .contains("\"state\" : \"paused\""));
    }

    private void awaitOneRun(Request request) {
        await("the run of " + request.key())
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(request.key())).containsExactly(1));
    }

    private String idOf(Request request) throws SQLException {
        return app.queryString(
                "SELECT id FROM %s WHERE ordering_key = '%s'".formatted(TestApplication.COMMANDS, request.key()));
    }

    /** Returns the outcome and the id. */
    private String schedule(Request request, String runAt) throws SQLException {
        return app.queryString("""
                SELECT outcome || ' ' || scheduled FROM tailrace.schedule_command('shop.work', '%s', 'ignore',
                    ordering_key => '%s', tenant_id => '%s', run_at => '%s', payload => '{"n":1}')""".formatted(request.dedupKey(), request.key(), request.tenant(), runAt));
    }
}
