package io.tailrace.operations.replay;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Replays pending commands that an executor has reported as gone, because it looked in another database. The router has
 * given such a command up, but its row never learnt of that: it has a lower revision than its dead letter. Immutable.
 */
final class OverlookedCommands {

    private static final String FIND = """
            SELECT id FROM %s
            WHERE id = ? AND turn < ? AND status = 'PENDING' AND claim_token IS NULL AND run_at <= clock_timestamp()""";

    /** Gives the row the revision and the place that its death and {@code requeue_command} would have given it. */
    private static final String REQUEUE = """
            UPDATE %s c SET turn = ? + 1, place = coalesce(c.place, ?::bigint), not_before = clock_timestamp(), hold = NULL
            WHERE c.id = (%s FOR UPDATE SKIP LOCKED) RETURNING %s('%s', c)""";

    private final OperatorDatabase database;
    private final String find;
    private final String requeue;

    OverlookedCommands(SourceConfig source) {
        String table = source.tables().qualified(source.tables().internalCommand());
        this.database = new OperatorDatabase(source);
        this.find = FIND.formatted(table);
        this.requeue =
                REQUEUE.formatted(table, find, source.tables().qualified("emit_control"), ControlAction.REQUEUE.text());
    }

    /** Marks the overlooked commands among the pending ones as replayable. */
    List<LetterResult> plan(List<LetterResult> evaluated) {
        if (evaluated.stream().noneMatch(OverlookedCommands::isCandidate)) {
            return evaluated;
        }
        return database.read("reading commands", connection -> {
            List<LetterResult> planned = new ArrayList<>();
            for (LetterResult row : evaluated) {
                boolean overlooked = isCandidate(row)
                        && Sql.first(
                                        connection,
                                        find,
                                        _ -> true,
                                        row.letter().uuid().orElseThrow(),
                                        revision(row.letter()))
                                .isPresent();
                planned.add(overlooked ? row.withOutcome(Outcome.WOULD_REPLAY) : row);
            }
            return planned;
        });
    }

    /** Returns false, and changes nothing, unless the letter's command is overlooked. */
    boolean requeue(Connection connection, DeadLetter letter) throws SQLException {
        if (!isRowGone(letter)) {
            return false;
        }
        Long place = letter.headers().place(HeaderName.PLACE).map(Place::packed).orElse(null);
        int revision = revision(letter);
        return Sql.first(
                        connection,
                        requeue,
                        _ -> true,
                        revision,
                        place,
                        letter.uuid().orElseThrow(),
                        revision)
                .isPresent();
    }

    private static boolean isCandidate(LetterResult row) {
        return row.outcome() == Outcome.ALREADY_REQUEUED && isRowGone(row.letter());
    }

    private static boolean isRowGone(DeadLetter letter) {
        return letter.reason().equals(Reason.ROW_GONE.text());
    }

    private static int revision(DeadLetter letter) {
        return letter.headers().intValue(HeaderName.TURN).orElse(0);
    }
}
