package io.tailrace.testing;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import java.util.List;

/**
 * Flushes the ORM session after a handler succeeds in a test, so that a constraint violation counts as the handler's
 * failure.
 */
record FlushInterceptor(OrmSession session, int order) implements CommandInterceptor, EventInterceptor {

    /** The inner flush runs in the context that the application's interceptors set; the outer one covers their writes. */
    static Handlers addTo(Handlers handlers, OrmSession session) {
        Handlers.Builder all = handlers.toBuilder();
        for (int order : List.of(Integer.MIN_VALUE, Integer.MAX_VALUE)) {
            var flush = new FlushInterceptor(session, order);
            all.add((CommandInterceptor) flush).add((EventInterceptor) flush);
        }
        return all.build();
    }

    @Override
    public Result around(CommandContext command, CommandInterceptor.Next next) throws Exception {
        return flushAfter(next);
    }

    @Override
    public Result around(EventContext event, CommandInterceptor.Next next) throws Exception {
        return flushAfter(next);
    }

    private Result flushAfter(CommandInterceptor.Next next) throws Exception {
        if (order == Integer.MAX_VALUE) {
            session.beforeHandler();
        }
        Result result = next.proceed();
        if (result instanceof Result.Success) {
            session.flush();
        }
        return result;
    }
}
