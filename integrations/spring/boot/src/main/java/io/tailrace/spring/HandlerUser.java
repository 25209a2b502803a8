package io.tailrace.spring;

import io.tailrace.contract.record.Origin;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunInfo;
import io.tailrace.executor.handler.RunInterceptor;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.springframework.security.core.Authentication;

/**
 * Gives a handler's new rows the user that the handler itself has set. A user that its thread already had does not count,
 * because it may be that of a test or a request, or an interceptor's technical user. Thread-safe.
 */
final class HandlerUser {
    private static final ScopedValue<Optional<Authentication>> AT_ENTRY = ScopedValue.newInstance();

    private HandlerUser() {}

    /** Adds the innermost interceptors. Each kind in the transaction costs a flush, so it is added only behind others. */
    static void watch(Handlers.Builder handlers) {
        Handlers others = handlers.build();
        var entry = new Entrance();
        handlers.aroundRuns(entry);
        if (!others.interceptors().isEmpty()) {
            handlers.add((CommandInterceptor) entry);
        }
        if (!others.events().interceptors().isEmpty()) {
            handlers.add((EventInterceptor) entry);
        }
    }

    /** A handler that has cleared the context is back to its row's user. */
    static Origin applyTo(Origin origin) {
        Authentication user = StoredUser.current();
        return !AT_ENTRY.isBound() || user == null || AT_ENTRY.get().equals(Optional.of(user))
                ? origin
                : StoredUser.write(user, origin);
    }

    private static <T> T enter(Callable<T> handler) throws Exception {
        return ScopedValue.where(AT_ENTRY, Optional.ofNullable(StoredUser.current()))
                .call(handler::call);
    }

    private static final class Entrance implements RunInterceptor, CommandInterceptor, EventInterceptor {
        @Override
        public void around(RunInfo run, RunInterceptor.Next next) throws Exception {
            enter(next::proceed);
        }

        @Override
        public Result around(CommandContext command, CommandInterceptor.Next next) throws Exception {
            return enter(next::proceed);
        }

        @Override
        public Result around(EventContext event, CommandInterceptor.Next next) throws Exception {
            return enter(next::proceed);
        }

        @Override
        public boolean allowsSharedTransaction() {
            return true;
        }

        @Override
        public boolean allowsSharedSession() {
            return true;
        }

        @Override
        public int order() {
            return Integer.MAX_VALUE;
        }
    }
}
