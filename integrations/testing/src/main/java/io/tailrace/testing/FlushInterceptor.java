package io.tailrace.testing;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;

/**
 * Flushes the ORM session after a handler succeeds in a test, so that a constraint violation counts as the handler's
 * failure.
 */
record FlushInterceptor(OrmSession session, int order) implements CommandInterceptor {

    /** The inner flush runs in the context that the application's interceptors set; the outer one covers their writes. */
    static Handlers addTo(Handlers handlers, OrmSession session) {
        return handlers.toBuilder()
                .add(new FlushInterceptor(session, Integer.MIN_VALUE))
                .add(new FlushInterceptor(session, Integer.MAX_VALUE))
                .build();
    }

    @Override
    public Result around(CommandContext command, CommandInterceptor.Next next) throws Exception {
        Result result = next.proceed();
        if (result instanceof Result.Success) {
            session.flush();
        }
        return result;
    }
}
