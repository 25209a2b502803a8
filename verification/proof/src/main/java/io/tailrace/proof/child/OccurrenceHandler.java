package io.tailrace.proof.child;

import io.tailrace.contract.schedule.Occurrence;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Set;

/** Handles the commands of the crash test's schedules: each run records its occurrence. Thread-safe. */
public final class OccurrenceHandler implements CommandHandler {

    public static final String COMMAND = "prove-occurrence";

    /** No constraint keeps a repeated effect out. */
    public static final String CREATE_TABLE = """
            CREATE TABLE proof_occurrence (
                command_id uuid NOT NULL, schedule text NOT NULL, due_at timestamptz NOT NULL,
                at timestamptz NOT NULL DEFAULT clock_timestamp())""";

    private final Clock clock;

    OccurrenceHandler(Clock clock) {
        this.clock = clock;
    }

    @Override
    public Set<String> names() {
        return Set.of(COMMAND);
    }

    /** The payload is the second, since the epoch, until which the command snoozes. */
    @Override
    public Result handle(CommandContext command) throws SQLException, PayloadUnreadable {
        Occurrence occurrence = command.occurrence().orElseThrow();
        SqlRunner.execute(
                command.connection(),
                "INSERT INTO proof_occurrence VALUES (?, ?, ?)",
                command.id(),
                occurrence.schedule(),
                occurrence.dueAt().atOffset(ZoneOffset.UTC));
        Instant until = Instant.ofEpochSecond(command.payloadAs(Long.class));
        return clock.instant().isBefore(until) ? Result.snooze(until) : Result.success();
    }
}
