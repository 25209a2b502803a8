package io.tailrace.executor.handler;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * A command handler that runs outside a database transaction, for remote calls or long tasks. A short transaction
 * leases the row, and the lease is renewed during the run. A second transaction stores the result if the lease is still
 * held.
 *
 * <p>The effect happens at least once: it is repeated if the worker dies before storing the result. Pass {@link
 * ExternalContext#id()} to the receiver as an idempotency key. Report the outcome with {@link ExternalContext#publish} or
 * {@link ExternalContext#schedule(Object)}, whose rows commit with the result.
 *
 * <p>Pauses, {@link #roles()}, logging, the payload check and the timeout apply as usual. {@link CommandInterceptor}s
 * do not, because they may need a transaction. Register it like any other {@link CommandHandler}.
 */
public interface ExternalHandler extends CommandHandler {

    /** The maximum value of {@link #timeout()}. */
    Duration LONGEST = Duration.ofDays(1);

    /** Returns the timeout, at most {@link #LONGEST}, or empty for the configured handler timeout. Called for each run. */
    default Optional<Duration> timeout() {
        return Optional.empty();
    }

    /**
     * Executes one command. The thread is interrupted on timeout, on shutdown, and when the lease is lost. A result
     * returned despite the interrupt still counts while the lease is held.
     *
     * @return the command's outcome
     * @throws Exception see {@link CommandHandler#handle}
     */
    Result call(ExternalContext command) throws Exception;

    @Override
    default Result handle(CommandContext command) throws Exception {
        return call(command);
    }

    /** Creates an external handler for one command name from a function. */
    static <P> ExternalHandler of(String name, Class<P> payloadType, Body<P> body) {
        record Adapter<T>(Set<String> names, Class<T> payloadType, Body<T> body)
                implements ExternalHandler, PayloadTypes.Declared {
            @Override
            public Result call(ExternalContext command) throws Exception {
                return body.call(command.payloadAs(payloadType), command);
            }
        }
        return new Adapter<>(Set.of(name), payloadType, body);
    }

    /** The function that {@link ExternalHandler#of} turns into a handler. */
    @FunctionalInterface
    interface Body<P> {

        /** Like {@link ExternalHandler#call}, with the deserialized payload. */
        Result call(P payload, ExternalContext command) throws Exception;
    }
}
