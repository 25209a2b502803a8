package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Creates a paused tenant and two tenants with the same {@code dedup_key} in a recorded installation, and checks them in
 * a restored one. Each command's ordering key is its tenant. Not thread-safe.
 */
final class RecordedTenants {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String PAUSED = "west";
    private static final String PAUSE = "shop.*@" + PAUSED;

    /** The first has the plain form of the {@code dedup_key}, and the second has the form with its own name. */
    private static final List<String> SHARING_A_KEY = List.of("east", "centre");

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
        for (String tenant : SHARING_A_KEY) {
            assertThat(schedule(tenant, "reindex", "2999-01-01")).startsWith("SCHEDULED");
        }
        schedule(PAUSED, "invoice", "now");
        await("the paused tenant's command").atMost(TIMEOUT).untilAsserted(this::assertPausedTenantWaits);
    }

    void assertRepeatsFindEachTenantsCommand() throws SQLException {
        for (String tenant : SHARING_A_KEY) {
            assertThat(schedule(tenant, "reindex", "now")).isEqualTo("IGNORED " + commandOf(tenant));
        }
    }

    void assertPausedTenantRunsOnlyAfterResume() throws SQLException {
        for (String tenant : SHARING_A_KEY) {
            pipeline.run("commands run-now " + commandOf(tenant));
            awaitOneRun(tenant);
        }
        assertPausedTenantWaits();
        pipeline.run("commands resume " + PAUSE);
        awaitOneRun(PAUSED);
    }

    private void assertPausedTenantWaits() throws SQLException {
        assertThat(pipeline.run("commands list -o json --tenant " + PAUSED)).contains("\"state\" : \"paused\"");
        assertThat(app.effectsOf(PAUSED)).isEmpty();
    }

    private void awaitOneRun(String tenant) {
        await("the command of " + tenant)
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(tenant)).containsExactly(1));
    }

    private String commandOf(String tenant) throws SQLException {
        return app.queryString("SELECT id FROM %s WHERE tenant_id = '%s'".formatted(TestApplication.COMMANDS, tenant));
    }

    /** Returns the outcome and the id. */
    private String schedule(String tenant, String dedupKey, String runAt) throws SQLException {
        return app.queryString("""
                SELECT outcome || ' ' || scheduled FROM tailrace.schedule_command('shop.work', '%2$s', 'ignore',
                    ordering_key => '%1$s', tenant_id => '%1$s', run_at => '%3$s', payload => '{"n":1}')""".formatted(tenant, dedupKey, runAt));
    }
}
