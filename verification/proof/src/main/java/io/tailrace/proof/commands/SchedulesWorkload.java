package io.tailrace.proof.commands;

import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.OccurrenceHandler;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;

/** Twenty schedules that run through all kills and outages of the crash test, and must make up every missed time. */
final class SchedulesWorkload {

    /** The first occurrence of a waiting schedule snoozes beyond the time of its second, which therefore must wait. */
    private static final String DECLARE = """
            SELECT tailrace.declare_schedule(overlap || '-' || n, '%s', every => make_interval(secs => seconds),
                       payload => to_json(snooze_until), missed => 'all', overlap => overlap)
            FROM generate_series(1, 10) n,
                 (VALUES ('allow', 2, 0), ('wait', 10, extract(epoch FROM now())::bigint + 23))
                     kind (overlap, seconds, snooze_until)""".formatted(OccurrenceHandler.COMMAND);

    /** A copy, so that an executor that wrongly moves {@code counted_from} cannot hide the times that it drops. */
    private static final String RECORD_START = """
            CREATE TABLE proof_schedule AS
            SELECT name, counted_from, NULL::timestamptz AS owed_until FROM tailrace.recurring_command""";

    private final Testbed testbed;

    private SchedulesWorkload(Testbed testbed) {
        this.testbed = testbed;
    }

    static SchedulesWorkload start(Testbed testbed) throws SQLException {
        testbed.sql.execute(OccurrenceHandler.CREATE_TABLE, DECLARE, RECORD_START);
        return new SchedulesWorkload(testbed);
    }

    /** Lets the schedules catch up with the present, pauses them, and waits for their commands. */
    void finish(Runnable supervise) throws SQLException {
        testbed.sql.execute("UPDATE proof_schedule SET owed_until = now()");
        testbed.awaitZero("""
                SELECT coalesce(sum(1 + extract(epoch FROM owed_until - coalesce(next_at, p.counted_from))), 0)::bigint
                FROM tailrace.recurring_command JOIN proof_schedule p USING (name)
                WHERE next_at IS NULL OR next_at <= owed_until""", supervise);
        testbed.sql.execute("SELECT tailrace.pause_schedule(name, 'proof', 'counting') FROM proof_schedule");
        testbed.awaitZero(
                "SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING' AND command_name = '%s'"
                        .formatted(OccurrenceHandler.COMMAND),
                supervise);
    }

    void addChecks(ProofResult verdict) throws SQLException {
        List<SchedulesChecker.Expected> schedules = testbed.sql.list(
                """
                SELECT name, extract(epoch FROM every)::bigint, starts_with(name, 'wait'), p.counted_from,
                       greatest(owed_until, last_due_at)
                FROM tailrace.recurring_command JOIN proof_schedule p USING (name)""",
                row -> new SchedulesChecker.Expected(
                        row.getString(1), row.getLong(2), row.getBoolean(3), time(row, 4), time(row, 5)));
        List<SchedulesChecker.Run> runs = testbed.sql.list(
                """
                SELECT o.schedule, o.due_at, c.created_at, o.at
                FROM proof_occurrence o JOIN tailrace.internal_command c ON c.id = o.command_id""", row -> new SchedulesChecker.Run(row.getString(1), time(row, 2), time(row, 3), time(row, 4)));
        new SchedulesChecker(schedules, runs).addChecks(verdict);
    }

    private static Instant time(ResultSet row, int column) throws SQLException {
        return row.getObject(column, OffsetDateTime.class).toInstant();
    }
}
