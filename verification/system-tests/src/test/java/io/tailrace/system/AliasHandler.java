package io.tailrace.system;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.util.Set;

/** Runs {@link EffectHandler} under other command names. */
record AliasHandler(Set<String> names) implements CommandHandler {
    @Override
    public Result handle(CommandContext command) throws Exception {
        return new EffectHandler().handle(command);
    }
}
