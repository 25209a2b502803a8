package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.connection.HandlerConnections;
import io.tailrace.executor.connection.RowTransaction;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.executor.run.ChannelHandlers.EventAdapter;
import io.tailrace.executor.run.HandlerWatchdog.AbortReason;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Invokes an application's handler and captures its result or exception. The call is wrapped, outermost first, in the
 * logging context, the role check, the payload check, the timeout and the application's interceptors. Immutable.
 */
public final class HandlerInvoker {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerInvoker.class);

    private final Channel channel;
    private final HandlerWatchdog watchdog;
    private final List<CommandInterceptor> interceptors;
    private final BiConsumer<String, Duration> durations;

    /** @param durations receives the row's name and the duration of each run */
    public HandlerInvoker(Channel channel, HandlerWatchdog watchdog, BiConsumer<String, Duration> durations) {
        this.channel = channel;
        this.watchdog = watchdog;
        this.interceptors = channel.handlers().interceptors();
        this.durations = durations;
    }

    /**
     * Runs a handler in the claim's transaction.
     *
     * @param onEntry called just before the handler, unless a check or an interceptor keeps it from running
     */
    HandlerOutcome call(
            CommandHandler handler, RowTransaction transaction, Claim claim, Duration timeout, Runnable onEntry) {
        Connection connection = transaction.connection();
        try (HandlerConnections connections = HandlerConnections.bind(transaction, channel.manager())) {
            HandlerContext context = HandlerContext.of(claim, connections.own(), handler, channel);
            return new Invocation(handler, context, new Session(transaction, connections), onEntry)
                    .run(() -> watchdog.watch(connection, timeout, claim));
        }
    }

    /** Rolls back the writes of a call, and keeps the claim. Returns the error if the transaction is unusable. */
    @Nullable
    SQLException undo(RowTransaction transaction, HandlerOutcome outcome) {
        try {
            if (outcome.started()) {
                channel.table().rollbackToSavepoint(transaction.connection());
            }
            return null;
        } catch (SQLException error) {
            return transaction.withSqlState(error);
        }
    }

    /** Runs a handler without a connection and renews its lease. Interceptors are left out, since they may need the transaction. */
    HandlerOutcome callExternal(CommandHandler handler, ExternalRun run, Duration timeout, Runnable onEntry) {
        Invocation call = new Invocation(handler, HandlerContext.of(run, handler, channel), null, onEntry);
        Future<?> renewal = watchdog.scheduleRenewal(channel.config().externalLease(), run::renewWhenDue);
        try {
            HandlerOutcome outcome = call.run(() -> run.attach(watchdog.watch(null, timeout, run.claim)));
            // A returned result counts even if the run was interrupted, because the external effect has happened.
            return outcome.result() == null
                    ? outcome
                    : new HandlerOutcome(outcome.result(), null, AbortReason.NONE, false, false, outcome.answer());
        } finally {
            renewal.cancel(false);
        }
    }

    static Result requireResult(Object owner, @Nullable Result result) {
        if (result == null) {
            throw new IllegalStateException(HandlerWrapper.describe(owner) + " returned null; it must return a Result");
        }
        return result;
    }

    /** What an external handler lacks. */
    private record Session(RowTransaction transaction, HandlerConnections connections) {}

    /** One call, on the handler's thread. */
    private final class Invocation {

        private final CommandHandler handler;
        private final HandlerContext context;
        private final @Nullable Session session;
        private final Runnable onEntry;
        private AbortReason abortReason = AbortReason.NONE;
        private boolean started;
        private boolean interrupted;

        Invocation(CommandHandler handler, HandlerContext context, @Nullable Session session, Runnable onEntry) {
            this.handler = handler;
            this.context = context;
            this.session = session;
            this.onEntry = onEntry;
        }

        HandlerOutcome run(Supplier<HandlerWatchdog.WatchedRun> startTimeout) {
            Result result = null;
            Throwable thrown = null;
            // The thread may be an application's, and serves other rows later: no MDC entry leaks in or out.
            Map<String, String> callerMdc = MDC.getCopyOfContextMap();
            try {
                fillMdc(context);
                LOG.debug("Handler started");
                result = RunningCommand.within(context, () -> {
                    Optional<String> problem = findRejection();
                    return problem.isPresent() ? Result.rejected(problem.get()) : runWithTimeout(startTimeout.get());
                });
                LOG.debug("Handler returned: {}", result.getClass().getSimpleName());
            } catch (Throwable e) {
                // An Error too: one row must not end the worker's thread.
                thrown = e;
            } finally {
                restoreMdc(callerMdc);
            }
            return new HandlerOutcome(
                    result,
                    thrown,
                    abortReason,
                    started,
                    interrupted && abortReason == AbortReason.NONE,
                    context.answer().close());
        }

        /** The reason to reject the row without running its handler. */
        private Optional<String> findRejection() throws PayloadUnreadable {
            Set<String> roles = handler.roles();
            if (!roles.isEmpty() && Collections.disjoint(roles, context.roles())) {
                return Optional.of("the handler needs one of the roles " + String.join(", ", new TreeSet<>(roles))
                        + ", but the user who " + (context instanceof EventContext ? "published" : "scheduled")
                        + " the row has none of them");
            }
            if (handler instanceof EventAdapter event && event.handler() instanceof EventPayloadHandler<?> typed) {
                return checkPayload(typed);
            }
            return handler instanceof PayloadHandler<?> typed ? checkPayload(typed) : Optional.empty();
        }

        private <P> Optional<String> checkPayload(PayloadHandler<P> typed) throws PayloadUnreadable {
            return typed.problemIn(context.payloadAs(typed.payloadType()));
        }

        private <P> Optional<String> checkPayload(EventPayloadHandler<P> typed) throws PayloadUnreadable {
            return typed.problemIn(context.payloadAs(typed.payloadType()));
        }

        private Result runWithTimeout(HandlerWatchdog.WatchedRun watched) throws Exception {
            long start = System.nanoTime();
            started = true;
            try {
                Result result = proceed(0);
                if (session != null && HandlerOutcome.completesRow(result)) {
                    session.connections.requireCommittable();
                    session.transaction.releaseRow();
                }
                return result;
            } catch (InterruptedException e) {
                interrupted = true;
                throw e;
            } finally {
                abortReason = watched.finish();
                // Clears the interrupt status, so that it cannot affect the thread's next work.
                interrupted |= Thread.interrupted();
                durations.accept(context.name(), Duration.ofNanos(System.nanoTime() - start));
            }
        }

        private Result proceed(int index) throws Exception {
            if (session == null || index == interceptors.size()) {
                onEntry.run();
                return flushed(requireResult(handler, handler.handle(context)));
            }
            CommandInterceptor interceptor = interceptors.get(index);
            return flushed(requireResult(interceptor, interceptor.around(context, () -> proceed(index + 1))));
        }

        /** Buffered writes reach the database while the outer interceptors' context, such as a tenant, still applies. */
        private Result flushed(Result result) throws SQLException {
            if (session != null && HandlerOutcome.completesRow(result)) {
                session.transaction.flush();
            }
            return result;
        }
    }

    static void restoreMdc(@Nullable Map<String, String> earlier) {
        MDC.clear();
        if (earlier != null) {
            MDC.setContextMap(earlier);
        }
    }

    private void fillMdc(HandlerContext context) {
        // Otherwise RunChain has cleared it, and the entries are the interceptors'.
        if (channel.handlers().handlers().runInterceptors().isEmpty()) {
            MDC.clear();
        }
        putMdc(context.id(), context.row());
    }

    static void putMdc(UUID id, ClaimedRow row) {
        putMdc("rowId", id.toString());
        putMdc("name", row.name());
        putMdc("key", row.orderingKey());
        putMdc("attempt", Integer.toString(row.progress().attempts() + 1));
        putMdc("tenant", row.origin().tenantId());
        putMdc("user", row.origin().userId());
        putMdc("correlationId", row.origin().correlationId());
        putMdc("traceparent", row.origin().traceparent());
    }

    private static void putMdc(String key, @Nullable String value) {
        if (value != null) {
            MDC.put(key, SafeText.singleLine(value));
        }
    }
}
