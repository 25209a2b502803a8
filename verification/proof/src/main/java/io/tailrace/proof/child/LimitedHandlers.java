package io.tailrace.proof.child;

import io.tailrace.client.Command;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RowContext;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The limits of the crash test, and the handlers that run under them. Each run reports its times to the parent, because
 * runs that are rolled back count too. A command's payload is its sequence number. Thread-safe.
 */
public final class LimitedHandlers {

    /** Begins the names of all limited commands. */
    public static final String PREFIX = "prove-limited";

    /** The command under {@link #MAX_RUNNING} and {@link #MAX_RUNNING_PER_TENANT}. */
    public static final String SLOW = PREFIX + "-slow";

    /** The command under {@link #RATE}. It is another one, because a limit that binds would hide the other's faults. */
    public static final String QUICK = PREFIX + "-quick";

    /** Added to either name for a command with an external handler, which shares the limits. */
    public static final String EXTERNAL = "-external";

    /** The command that each run of an external handler schedules. Its payload is the number of that attempt. */
    public static final String ANSWER = "prove-answer";

    public static final int MAX_RUNNING = 3;
    public static final int MAX_RUNNING_PER_TENANT = 1;
    public static final int RATE = 10;
    public static final Duration PERIOD = Duration.ofSeconds(2);

    /**
     * Reported when a run begins and when it ends. Followed by {@code <id>/<attempt> <name> <tenant> <claimed> <entered>
     * <now> .}, with times in microseconds since the epoch. An external handler reports its claim as 0.
     */
    public static final String REPORT = "limited ";

    /** The section {@code limits} of the configuration. */
    static final Map<String, Object> LIMITS = Map.of(
            "all", Map.of("commands", List.of(SLOW + "*"), "max-running", MAX_RUNNING),
            "each", Map.of("commands", List.of(SLOW + "*"), "max-running", MAX_RUNNING_PER_TENANT, "per", "tenant"),
            "pace", Map.of("commands", List.of(QUICK + "*"), "rate", RATE + "/" + PERIOD.toSeconds() + "s"));

    private static final int SLOW_WORK_MS = 150;
    private static final int FAILING_ONE_IN = 11;

    private final Clock clock;

    LimitedHandlers(Clock clock) {
        this.clock = clock;
    }

    CommandHandler transactional(String name) {
        return new PayloadHandler<Long>() {
            @Override
            public Set<String> names() {
                return Set.of(name);
            }

            @Override
            public Class<Long> payloadType() {
                return Long.class;
            }

            @Override
            public boolean sharesTransaction() {
                return true;
            }

            @Override
            public Result handle(Long number, CommandContext command) throws SQLException {
                return runInTransaction(number, command);
            }
        };
    }

    CommandHandler external(String name) {
        return ExternalHandler.of(name + EXTERNAL, Long.class, (number, command) -> {
            // First, so that a run which fails or loses its lease has an answer too.
            command.schedule(Command.of(ANSWER).json(Integer.toString(command.attempt())));
            return run(number, command, 0, micros());
        });
    }

    CommandHandler answer() {
        return CommandHandler.of(ANSWER, Integer.class, (_, _) -> Result.success());
    }

    private Result runInTransaction(long number, CommandContext command) throws SQLException {
        long entered = micros();
        String sql =
                "INSERT INTO proof_limited_effect VALUES ('%s') RETURNING (extract(epoch FROM now()) * 1000000)::bigint"
                        .formatted(command.id());
        long claimed =
                SqlRunner.list(command.connection(), sql, row -> row.getLong(1)).getFirst();
        return run(number, command, claimed, entered);
    }

    private Result run(long number, RowContext command, long claimed, long entered) {
        String report = REPORT
                + "%s/%s %s %s %s %s "
                        .formatted(
                                command.id(),
                                command.attempt(),
                                command.name(),
                                command.origin().tenantId(),
                                claimed,
                                entered);
        ParentChannel.report(report + micros() + " .");
        try {
            if (command.name().startsWith(SLOW)) {
                Wait.millis(SLOW_WORK_MS);
            }
        } finally {
            ParentChannel.report(report + micros() + " .");
        }
        return number % FAILING_ONE_IN == 0 && command.attempt() == 1 ? Result.failure("as planned") : Result.success();
    }

    private long micros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }
}
