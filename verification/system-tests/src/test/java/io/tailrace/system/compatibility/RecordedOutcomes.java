package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Creates a scheduled command with {@code tailrace.on-dead} in a recorded installation. In a restored one, checks that
 * command, and the runs that the recording has counted. Not thread-safe.
 */
final class RecordedOutcomes {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String KEY = "export";
    private static final String SWITCH = "exported";
    /** Has no handler and stays pending. The final counts leave it out, because it has no ordering key. */
    private static final String ON_DEAD = "shop.export-failed";

    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedOutcomes(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    void create() throws SQLException {
        pipeline.stack().execute("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, headers, run_at)
                VALUES ('shop.work', '%s', '{"n":1,"rejectUnless":"%s"}', '{"tailrace.on-dead":"%s"}', '2999-01-01')""".formatted(KEY, SWITCH, ON_DEAD));
    }

    /** Must run before an executor adds to the runs. The event's dependency was unavailable, which uses no attempt. */
    void assertRunsWithoutAttemptAreKnown() {
        assertThat(pipeline.run("keys -o json"))
                .containsPattern("\"key\" : \"event-needs\"[^}]*\"attempts\" : 0,\\s*\"runs\" : [1-9]");
    }

    void assertDeathInsertsOneCommand() throws SQLException {
        String id =
                app.queryString("SELECT id FROM " + TestApplication.COMMANDS + " WHERE ordering_key = '" + KEY + "'");
        assertThat(stateOf(id)).isEqualTo("WAITING");
        pipeline.run("commands run-now " + id);
        await("the dead letter")
                .atMost(TIMEOUT)
                .until(() -> pipeline.run("dlq list -o json --key " + KEY).contains(id));
        assertThat(stateOf(id)).isEqualTo("DEAD");

        app.switchOn(SWITCH);
        pipeline.run("dlq replay --channel commands --key " + KEY);
        await("the replay").atMost(TIMEOUT).until(() -> stateOf(id).equals("COMPLETED"));
        List<String> reported = new SqlRunner(pipeline.stack().jdbcUrl())
                .texts("SELECT payload->>'id' FROM %s WHERE command_name = '%s'"
                        .formatted(TestApplication.COMMANDS, ON_DEAD));
        assertThat(reported).containsExactly(id);
    }

    private String stateOf(String id) throws SQLException {
        return app.queryString("SELECT state FROM tailrace.command_state('" + id + "')");
    }
}
