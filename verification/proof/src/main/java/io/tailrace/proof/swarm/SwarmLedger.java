package io.tailrace.proof.swarm;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.child.SwarmMain;
import io.tailrace.proof.delivery.ViolationExamples;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Records what each row is owed by the README's guarantees, and compares that with the handlers' effects. What is owed
 * follows from what the application and the operator meant, not from what Tailrace has selected.
 */
final class SwarmLedger {

    /** {@code owed} is false if the row must not run, and null if it may. {@code n} is the order of the commits. */
    private static final String CREATE = """
            CREATE TABLE proof_swarm (id uuid PRIMARY KEY, channel text NOT NULL, key text NOT NULL, ordered boolean NOT NULL,
                name text NOT NULL, tenant text, rejects boolean NOT NULL, erased boolean NOT NULL DEFAULT false,
                owed boolean DEFAULT true, n bigint GENERATED ALWAYS AS IDENTITY);
            CREATE TABLE proof_swarm_queued (id uuid NOT NULL, n bigint NOT NULL, tenant text);
            CREATE TABLE proof_swarm_ended_lease (id uuid NOT NULL);
            CREATE TABLE proof_swarm_letter (id uuid NOT NULL, reason text NOT NULL)""";

    /** A trigger sees each death, however it comes about. Replays, discards and deletions leave no trace of it in the row. */
    private static final String WITNESS_DEATHS = """
            CREATE TABLE proof_swarm_death (id uuid NOT NULL, tenant text);
            CREATE FUNCTION proof_swarm_witness() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO public.proof_swarm_death VALUES (NEW.id, NEW.tenant_id);
                RETURN NULL;
            END $$;
            CREATE TRIGGER proof_swarm_witness AFTER UPDATE ON tailrace.internal_command FOR EACH ROW
                WHEN (NEW.status = 'DEAD' AND OLD.status <> 'DEAD' AND strpos(NEW.headers::text, 'tailrace.on-dead') > 0)
                EXECUTE FUNCTION proof_swarm_witness()""";

    private static final String MISCOUNTED_DEATHS = """
            SELECT concat_ws(' ', id, tenant, 'died', sum(died), 'noted', sum(noted))
            FROM (SELECT *, 1 AS died, 0 AS noted FROM proof_swarm_death UNION ALL SELECT *, 0, 1 FROM proof_swarm_noted_death) d
            GROUP BY id, tenant HAVING sum(died) <> sum(noted)""";

    /** Draws from the effects' sequence before the commit, so the promised run must draw a higher number. */
    private static final String QUEUE = """
            INSERT INTO proof_swarm_queued
            SELECT s.scheduled, nextval(pg_get_serial_sequence('proof_swarm_effect', 'n')), ?
            FROM proof_swarm r, tailrace.schedule_command(?, r.key, 'queue', ordering_key => r.key, payload => ?::json, tenant_id => ?) s
            WHERE r.id = ?::uuid AND s.outcome <> 'RUNNING'""";

    private static final String OTHER_NAME = "22023";

    private static final String MISSED_ITS_CALL = """
             FROM proof_swarm JOIN proof_swarm_queued q USING (id) JOIN proof_swarm_effect e USING (id)
            WHERE e.n < q.n OR e.tenants[1] IS DISTINCT FROM q.tenant""";

    private static final String WITHOUT_EFFECT =
            " FROM proof_swarm r WHERE owed AND NOT EXISTS (SELECT FROM proof_swarm_effect e WHERE e.id = r.id)";

    /** The commands that schedules, replacements and {@link #queueBeside} have inserted. */
    private static final String ADOPT = """
            INSERT INTO proof_swarm SELECT id, 'commands', ordering_key, false, command_name, tenant_id, (payload ->> 'rejects')::boolean
            FROM tailrace.internal_command WHERE starts_with(command_name, 'swarm.') ON CONFLICT DO NOTHING""";

    private static final String DESCRIBE = "SELECT concat_ws(' ', channel, key, id)";

    private static final String IS_UNFINISHED = """
            id IN (SELECT id FROM tailrace.internal_command WHERE status IN ('PENDING', 'DEAD')
                UNION ALL SELECT event_id FROM tailrace.delivery WHERE status IN ('PENDING', 'DEAD'))""";

    private static final String DOUBLED = DESCRIBE
            + " FROM proof_swarm r JOIN proof_swarm_effect USING (id) GROUP BY r.id HAVING count(*) > 1 OR NOT owed";

    private static final String REORDERED = DESCRIBE + """
             FROM (SELECT r.*, e.n < lag(e.n) OVER (PARTITION BY channel, key ORDER BY r.n) AS overtook
                FROM proof_swarm r JOIN proof_swarm_effect e USING (id) WHERE ordered) effects WHERE overtook""";

    private static final String WRONG_TENANT = DESCRIBE
            + " FROM proof_swarm r JOIN proof_swarm_effect e USING (id) WHERE array_remove(e.tenants, r.tenant) <> '{}'";

    private static final String FALSE_LETTERS = """
            SELECT DISTINCT concat_ws(' ', channel, key, id, reason) FROM proof_swarm JOIN proof_swarm_letter USING (id)
            WHERE NOT rejects OR reason <> 'rejected'""";

    private static final String STORED =
            "(SELECT id FROM tailrace.internal_command UNION ALL SELECT id FROM tailrace.outbox) stored";

    /** A row that is gone without an effect must never get one. The webhook's effect does not commit with its row. */
    private static final String ERASED = """
            UPDATE proof_swarm r SET erased = ? OR id NOT IN (SELECT id FROM %1$s), owed = CASE
                WHEN (? OR id NOT IN (SELECT id FROM %1$s)) AND NOT starts_with(name, ?) AND id NOT IN (SELECT id FROM proof_swarm_effect)
                THEN false ELSE nullif(owed, true) END
            WHERE id = ANY (string_to_array(?, ',')::uuid[])""".formatted(STORED);

    /** A queued command can have the key of a received event, and stays owed. */
    private static final String SKIPPED = """
            UPDATE proof_swarm SET owed = nullif(owed, true), ordered = false
             WHERE starts_with(key, ?) AND channel <> 'commands' AND id NOT IN (SELECT id FROM tailrace.outbox)""";

    /** Includes the failure callbacks, which no ledger row owes. */
    static final String COUNT_OPEN = """
            SELECT (SELECT count(*) %s)
                + (SELECT count(*) FROM tailrace.internal_command WHERE command_name = '%s' AND status = 'PENDING')""".formatted(WITHOUT_EFFECT, SwarmMain.ON_DEAD);

    private final Connection connection;

    /** @param connection with auto-commit */
    SwarmLedger(Connection connection) throws SQLException {
        this.connection = connection;
        SqlRunner.execute(connection, CREATE);
        SqlRunner.execute(connection, WITNESS_DEATHS);
        SqlRunner.execute(connection, SwarmMain.CREATE_TABLES);
    }

    void add(SwarmRow row, String channel, boolean isOrdered) throws SQLException {
        SqlRunner.execute(
                connection,
                "INSERT INTO proof_swarm VALUES (?, ?, ?, ?, ?, ?, ?)",
                row.id(),
                channel,
                row.key(),
                isOrdered,
                row.name(),
                row.tenant(),
                row.script().rejects());
    }

    void addDeadLetter(String id, String reason) throws SQLException {
        SqlRunner.execute(connection, "INSERT INTO proof_swarm_letter VALUES (?::uuid, ?)", id, reason);
    }

    void leaseEnded(UUID id) throws SQLException {
        SqlRunner.execute(connection, "INSERT INTO proof_swarm_ended_lease VALUES (?)", id);
    }

    void adoptOtherCommands() throws SQLException {
        SqlRunner.execute(connection, ADOPT);
    }

    /** Asks for one more run for a tenant, on the key of a row. */
    void queueBeside(String id, String name, @Nullable String tenant, SwarmMain.Script script) throws SQLException {
        try {
            SqlRunner.execute(connection, QUEUE, tenant, name, script.toJson(), tenant, id);
        } catch (SQLException e) {
            // If a command of another name waits, the caller is told so, and is owed no run.
            if (!OTHER_NAME.equals(e.getSQLState())) {
                throw e;
            }
        }
        adoptOtherCommands();
    }

    /** The oldest rows that have not run yet. Those of a common outage, or a lost request, would draw all actions to themselves. */
    List<String> oldestOpen(int count) throws SQLException {
        return texts("SELECT id" + WITHOUT_EFFECT
                + " AND name NOT IN ('%s', '%s') ORDER BY n LIMIT %s"
                        .formatted(SwarmMain.POLLING, SwarmMain.LOST, count));
    }

    /** Events that are owed, whether they have run or not. Those that can be erased at any time come first. */
    List<String> owedEvents(int count) throws SQLException {
        return texts("SELECT id FROM proof_swarm WHERE owed AND channel <> 'commands'"
                + " ORDER BY starts_with(key, '%s'), tenant IS NULL, n DESC LIMIT %s"
                        .formatted(SwarmSender.KEY_PREFIX, count));
    }

    void mustNotRun(String id) throws SQLException {
        update("owed = false", id);
    }

    void needNotRun(String id) throws SQLException {
        update("owed = nullif(owed, true)", id);
    }

    /** A webhook's effect does not commit with its row, so it may have happened, or may still happen after a timeout. */
    void eventCancelled(UUID id, boolean isWebhook) throws SQLException {
        update(isWebhook ? "owed = nullif(owed, true), ordered = false" : "owed = false", id.toString());
    }

    /** Whose row the application has written, and under which name. */
    record Subject(String key, Optional<String> tenant, String name) {}

    /** Empty unless the row is stored. */
    Optional<Subject> subjectOf(String id) throws SQLException {
        String query =
                "SELECT key, tenant, name FROM proof_swarm JOIN %s USING (id) WHERE id = '%s'".formatted(STORED, id);
        return SqlRunner.list(
                        connection,
                        query,
                        row -> new Subject(row.getString(1), Optional.ofNullable(row.getString(2)), row.getString(3)))
                .stream()
                .findFirst();
    }

    /** The rows that an erasure may touch. All others stay owed. */
    List<String> rowsOf(Subject subject, boolean onlyItsName) throws SQLException {
        adoptOtherCommands();
        String tenant = subject.tenant().map("= '%s'"::formatted).orElse("IS NULL");
        String name = onlyItsName ? " AND name = '%s'".formatted(subject.name()) : "";
        return texts("SELECT id FROM proof_swarm JOIN %s USING (id) WHERE key = '%s' AND tenant %s%s"
                .formatted(STORED, subject.key(), tenant, name));
    }

    void erased(List<String> ids, boolean isComplete) throws SQLException {
        SqlRunner.execute(connection, ERASED, isComplete, isComplete, SwarmMain.HOOKED_PREFIX, String.join(",", ids));
    }

    /** A later seek may still bring the events that one has skipped. */
    void skippedUnreceived() throws SQLException {
        SqlRunner.execute(connection, SKIPPED, SwarmSender.KEY_PREFIX);
    }

    void mayBeOvertaken(String id) throws SQLException {
        update("ordered = false", id);
    }

    private void update(String assignment, String id) throws SQLException {
        SqlRunner.execute(connection, "UPDATE proof_swarm SET " + assignment + " WHERE id = ?::uuid", id);
    }

    void addChecks(ProofResult verdict) throws SQLException {
        verdict.expectNonZero(
                "swarmEffects",
                count("proof_swarm_effect"),
                "No row ran beside an operator's actions, so those are untested.");
        verdict.expectNonZero(
                "swarmEndedLeases",
                count("proof_swarm_effect WHERE id IN (SELECT id FROM proof_swarm_ended_lease)"),
                "No row ran after its lease was ended, so end-lease is untested or has no effect.");
        verdict.put(
                "swarmWebhookCommands",
                count(
                        "proof_swarm_effect JOIN proof_swarm USING (id) WHERE channel = 'commands' AND attempt IS NOT NULL"));
        verdict.put("swarmManagedEffects", count("proof_swarm_effect WHERE managed"));
        verdict.put("swarmSnoozedProbes", count("proof_swarm_snooze WHERE probed IS NOT NULL"));
        verdict.put("swarmDeaths", count("proof_swarm_death"));
        verdict.put("swarmErasedEvents", count("proof_swarm WHERE erased AND channel <> 'commands'"));
        addCheck(
                verdict,
                "swarmMissing",
                DESCRIBE + WITHOUT_EFFECT + " AND NOT " + IS_UNFINISHED + " UNION " + DESCRIBE + MISSED_ITS_CALL);
        addCheck(verdict, "swarmDuplicated", DOUBLED);
        addCheck(verdict, "swarmOrderViolations", REORDERED);
        addCheck(verdict, "swarmWrongTenant", WRONG_TENANT);
        addCheck(verdict, "swarmFalseDeadLetters", FALSE_LETTERS);
        addCheck(verdict, "swarmMiscountedDeaths", MISCOUNTED_DEATHS);
        addCheck(verdict, "swarmStuckBreakers", SwarmMain.STUCK_BREAKERS);
        addCheck(verdict, "swarmStranded", DESCRIBE + WITHOUT_EFFECT + " AND " + IS_UNFINISHED + " ORDER BY n");
    }

    private long count(String rows) throws SQLException {
        return Long.parseLong(texts("SELECT count(*) FROM " + rows).getFirst());
    }

    /** Counts each row of the query as a violation. */
    void addCheck(ProofResult verdict, String name, String query) throws SQLException {
        List<String> rows = texts(query);
        verdict.addViolations(name, rows.size());
        verdict.addExamples(ViolationExamples.first(rows).stream()
                .map(row -> name + ": " + row)
                .toList());
    }

    private List<String> texts(String query) throws SQLException {
        return SqlRunner.list(connection, query, row -> row.getString(1));
    }
}
