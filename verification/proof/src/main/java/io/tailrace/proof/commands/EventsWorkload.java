package io.tailrace.proof.commands;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ScriptedEventHandler;
import io.tailrace.proof.load.WriterPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Publishes events for {@link ScriptedEventHandler} through all kills and outages of the crash test. They come in bursts,
 * so that they share transactions. Each payload is a number that rises within its key, and a key's events alternate
 * between two contexts.
 */
final class EventsWorkload {

    private static final int STEADY_BURST = 20;
    private static final int STEADY_KEYS = 7;

    /** Far more than the workers, because keys share a transaction only while others wait for a worker. */
    private static final int BACKLOG_KEYS = 100;

    private static final String CREATE_TABLES = """
            CREATE SEQUENCE proof_event_number;
            CREATE TABLE proof_event_effect (
                id uuid NOT NULL, n bigint GENERATED ALWAYS AS IDENTITY, xid xid8 NOT NULL DEFAULT pg_current_xact_id())""";

    private static final String CONTEXTS = "ARRAY['" + String.join("', '", ScriptedEventHandler.CONTEXTS) + "']";

    private static final String EVENTS =
            "(SELECT id, ordering_key, payload FROM tailrace.outbox WHERE split_part(event_name, '.', 1) = ANY (%s)) o"
                    .formatted(CONTEXTS);

    private static final String PENDING = "SELECT count(*) FROM " + EVENTS
            + " WHERE NOT EXISTS (SELECT FROM tailrace.delivery d WHERE d.subscription = '"
            + ScriptedEventHandler.SUBSCRIPTION
            + "' AND d.event_id = o.id AND d.status = 'COMPLETED')";

    /** Adds nothing while a burst's worth of the same keys is pending, so that a busy machine finishes. */
    private static final String INSERT = """
            INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload)
            SELECT gen_random_uuid(), (%6$s)[1 + mod(n / %3$s, 2)] || '%1$s', '%2$s' || mod(n, %3$s), to_json(n)
            FROM (SELECT nextval('proof_event_number') AS n FROM generate_series(1, %4$s)) numbers
            WHERE (%5$s AND starts_with(o.ordering_key, '%2$s')) < %4$s ORDER BY n""";

    private static final String MISSING =
            "SELECT count(*) FROM " + EVENTS + " LEFT JOIN proof_event_effect e USING (id) WHERE e.n IS NULL";

    private static final String DUPLICATED = "SELECT count(*) - count(DISTINCT id) FROM proof_event_effect";

    private static final String OUT_OF_ORDER = """
            SELECT count(*) FROM (
                SELECT e.n < lag(e.n) OVER (PARTITION BY ordering_key ORDER BY payload::text::bigint) AS overtook
                FROM proof_event_effect e JOIN %s USING (id)) effects
            WHERE overtook""".formatted(EVENTS);

    private static final String SHARED =
            "SELECT count(*) FROM (SELECT FROM proof_event_effect GROUP BY xid HAVING count(*) > 1) shared";

    private final Testbed testbed;

    private EventsWorkload(Testbed testbed) {
        this.testbed = testbed;
    }

    /** Adds a writer to the pool, which needs no allowance. */
    static EventsWorkload start(Testbed testbed, WriterPool writers) throws SQLException {
        testbed.sql.execute(CREATE_TABLES);
        writers.start(1, (_, _) -> EventsWorkload::topUp);
        return new EventsWorkload(testbed);
    }

    /** Adds a backlog of events that may share transactions. */
    void addBacklog() throws SQLException {
        testbed.sql.execute(insertSql(ScriptedEventHandler.SHARING, "backlog/", BACKLOG_KEYS, 2 * BACKLOG_KEYS));
    }

    /** Returns routes that send the second context to another topic, which must not concern the subscription. */
    RoutesConfig changedRoutes() {
        String pattern = ScriptedEventHandler.names(".*").get(1);
        return new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of(new RoutesConfig.Rule(pattern, newTopic())));
    }

    private String newTopic() {
        return testbed.config.topicNames().defaultDestination("moved");
    }

    /** Waits for the remaining events, once the writers have stopped. */
    void finish(Runnable supervise) throws SQLException {
        testbed.awaitZero(PENDING, supervise);
    }

    void addChecks(ProofResult verdict) throws SQLException {
        SqlRunner sql = testbed.sql;
        verdict.put("eventsCommitted", sql.number("SELECT count(*) FROM " + EVENTS));
        verdict.addViolations("eventsMissing", Math.max(sql.number(MISSING), sql.number(PENDING)));
        verdict.addViolations("eventsDuplicated", sql.number(DUPLICATED));
        verdict.addViolations("eventOrderViolations", sql.number(OUT_OF_ORDER));
        verdict.expectNonZero(
                "sharedEventTransactions",
                sql.number(SHARED),
                "No shared transaction of events committed, so their sharing is untested.");
        verdict.expectNonZero(
                "eventsOnChangedRoute",
                countOnNewTopic(),
                "No event took the changed route, so the change is untested.");
    }

    private long countOnNewTopic() {
        AtomicLong count = new AtomicLong();
        if (AdminCalls.await(testbed.admin.listTopics().names()).contains(newTopic())) {
            try (TopicScan scan = testbed.scan(List.of(newTopic()))) {
                testbed.readToEnd(scan, _ -> count.incrementAndGet());
            }
        }
        return count.get();
    }

    /** Both endings have the same keys, so that a key changes between the two ways to run. */
    private static void topUp(Connection connection) throws SQLException {
        for (String ending : new String[] {ScriptedEventHandler.ALONE, ScriptedEventHandler.SHARING}) {
            SqlRunner.execute(connection, insertSql(ending, "steady/", STEADY_KEYS, STEADY_BURST));
            connection.commit();
            Wait.millis(500);
        }
    }

    private static String insertSql(String ending, String keyPrefix, int keys, int rows) {
        return INSERT.formatted(ending, keyPrefix, keys, rows, PENDING, CONTEXTS);
    }
}
