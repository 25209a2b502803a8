package io.tailrace.proof.commands;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.LimitedHandlers;
import io.tailrace.proof.load.WriterPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.stream.Collectors;

/** Keeps commands waiting for the limits of {@link LimitedHandlers} through all kills and outages of the crash test. */
final class LimitsWorkload {

    /** The rate needs 12 s for this many rows, so some of them are parked. */
    private static final int BACKLOG = 60;

    private static final int ROWS_PER_SECOND = 12;

    /** The trigger records each lease and each parking, which leave no trace in a finished row. */
    private static final String CREATE_TABLES = """
            CREATE SEQUENCE proof_limited_number;
            CREATE TABLE proof_limited_effect (
                id uuid NOT NULL, n bigint GENERATED ALWAYS AS IDENTITY, xid xid8 NOT NULL DEFAULT pg_current_xact_id());
            CREATE TABLE proof_limited_step (id uuid NOT NULL, attempt int NOT NULL, is_lease boolean NOT NULL, at timestamptz NOT NULL);
            CREATE FUNCTION proof_record_step() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO public.proof_limited_step VALUES (NEW.id, NEW.attempts + 1, NEW.claim_token IS NOT NULL, now());
                RETURN NULL; END $$;
            CREATE TRIGGER proof_record_step AFTER UPDATE ON tailrace.internal_command FOR EACH ROW
                WHEN (NEW.claim_token IS NOT NULL OR starts_with(NEW.hold, 'limit '))
                EXECUTE FUNCTION proof_record_step()""";

    /** Three rows in a row have the same one of five tenants. Every second row is external, and every third has a key. */
    private static final String INSERT = """
            INSERT INTO tailrace.internal_command (command_name, tenant_id, ordering_key, payload)
            SELECT '%1$s' || CASE WHEN mod(n, 2) = 0 THEN '%2$s' ELSE '' END, 'tenant-' || mod(n / 3, 5),
                   CASE WHEN mod(n, 3) = 0 THEN '%1$s/' || mod(n, 7) END, to_json(n)
            FROM (SELECT nextval('proof_limited_number') AS n FROM generate_series(1, %3$s)) numbers
            WHERE (%4$s) < %5$s ORDER BY n""";

    private static final String PENDING =
            "SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING' AND starts_with(command_name, '%s')";

    /** External handlers write no effect, because they may rightly run twice. */
    private static final String MISSING = """
            SELECT count(*) FROM tailrace.internal_command c LEFT JOIN proof_limited_effect e USING (id)
            WHERE starts_with(command_name, '%s') AND (status <> 'COMPLETED' OR (e.n IS NULL AND strpos(command_name, '%s') = 0))""".formatted(LimitedHandlers.PREFIX, LimitedHandlers.EXTERNAL);

    /** Counts the commands with an external handler whose answers are not exactly that of the run which has completed them. */
    private static final String WRONG_ANSWERS = """
            SELECT count(*) FROM tailrace.internal_command c
            LEFT JOIN (SELECT causation_id, array_agg(payload::text::int) AS attempts FROM tailrace.internal_command
                       WHERE command_name = '%s' GROUP BY 1) a ON a.causation_id = c.id::text
            WHERE strpos(c.command_name, '%s') > 0
              AND a.attempts IS DISTINCT FROM CASE WHEN c.status = 'COMPLETED' THEN ARRAY[c.attempts + 1] END""".formatted(LimitedHandlers.ANSWER, LimitedHandlers.EXTERNAL);

    private static final String ANSWERS = "SELECT count(*) FROM tailrace.internal_command WHERE command_name = '%s'"
            .formatted(LimitedHandlers.ANSWER);

    private static final String LOST_LEASES =
            "SELECT count(*) FROM tailrace.internal_command WHERE starts_with(last_error, 'ClaimExpired')";

    private static final String DUPLICATED = "SELECT count(*) - count(DISTINCT id) FROM proof_limited_effect";

    private static final String OUT_OF_ORDER = """
            SELECT count(*) FROM (
                SELECT e.n < lag(e.n) OVER (PARTITION BY ordering_key ORDER BY payload::text::bigint) AS overtook
                FROM proof_limited_effect e JOIN tailrace.internal_command USING (id) WHERE ordering_key IS NOT NULL) effects
            WHERE overtook""";

    private static final String SHARED = """
            SELECT count(*) FROM proof_limited_effect WHERE xid IN (
                SELECT xid FROM proof_limited_effect GROUP BY xid HAVING count(*) > 1 UNION SELECT xid FROM proof_effect)""";

    private static final String LEASES = """
            SELECT concat(id, '/', attempt), (extract(epoch FROM min(s.at)) * 1000000)::bigint
            FROM proof_limited_step s WHERE is_lease GROUP BY id, attempt""";

    private final Testbed testbed;

    private LimitsWorkload(Testbed testbed) {
        this.testbed = testbed;
    }

    /** Adds a writer to the pool, which needs no allowance. */
    static LimitsWorkload start(Testbed testbed, WriterPool writers) throws SQLException {
        testbed.sql.execute(CREATE_TABLES, insertSql(LimitedHandlers.QUICK, BACKLOG));
        writers.start(1, (_, _) -> LimitsWorkload::topUp);
        return new LimitsWorkload(testbed);
    }

    /** Waits for the remaining commands, once the writers have stopped. */
    void finish(Runnable supervise) throws SQLException {
        testbed.awaitZero(PENDING.formatted(LimitedHandlers.PREFIX), supervise);
    }

    void addChecks(ProofResult verdict, ExecutorFaults faults) throws SQLException {
        SqlRunner sql = testbed.sql;
        Map<String, Long> leases = sql.list(LEASES, row -> Map.entry(row.getString(1), row.getLong(2))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        new LimitsChecker(faults.limitedRuns(), leases, faults.cuts()).addChecks(verdict);
        verdict.addViolations("limitedMissing", sql.number(MISSING));
        verdict.addViolations("limitedDuplicated", sql.number(DUPLICATED));
        verdict.addViolations("limitedOrderViolations", sql.number(OUT_OF_ORDER));
        verdict.addViolations("wrongAnswers", sql.number(WRONG_ANSWERS));
        verdict.expectNonZero(
                "answers", sql.number(ANSWERS), "No external handler completed, so answers are untested.");
        verdict.put("answersAfterLostLeases", sql.number(LOST_LEASES));
        verdict.put("limitedInSharedTransactions", sql.number(SHARED));
        verdict.put("freezesThatLostPermits", faults.freezesThatLostPermits());
        verdict.expectNonZero(
                "parkedByLimits",
                sql.number("SELECT count(DISTINCT id) FROM proof_limited_step WHERE NOT is_lease"),
                "No limit parked a command, so long waits are untested.");
    }

    private static void topUp(Connection connection) throws SQLException {
        SqlRunner.execute(connection, insertSql(LimitedHandlers.SLOW, ROWS_PER_SECOND));
        SqlRunner.execute(connection, insertSql(LimitedHandlers.QUICK, ROWS_PER_SECOND));
        connection.commit();
        Wait.millis(1_000);
    }

    private static String insertSql(String name, int rows) {
        return INSERT.formatted(name, LimitedHandlers.EXTERNAL, rows, PENDING.formatted(name), BACKLOG);
    }
}
