package io.tailrace.executor.run;

import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Upcasters;
import java.util.List;
import java.util.Optional;

/**
 * Looks up the handlers, interceptors and upcasters for commands.
 *
 * @param peers receive the commands that have no handler in this process
 */
public record CommandChannelHandlers(Handlers handlers, PeerExecutors peers) implements ChannelHandlers {

    /** Creates an instance that never forwards commands. */
    public CommandChannelHandlers(Handlers handlers) {
        this(handlers, PeerExecutors.NONE);
    }

    @Override
    public Optional<CommandHandler> findHandler(Claim claim) {
        return handlers.find(claim.requireRow().name());
    }

    @Override
    public boolean hasHandler(String name) {
        return handlers.find(name).isPresent();
    }

    @Override
    public String channel() {
        return Topics.COMMANDS;
    }

    @Override
    public List<CommandInterceptor> interceptors() {
        return handlers.interceptors();
    }

    @Override
    public Upcasters upcasters() {
        return handlers.upcasters();
    }

    @Override
    public String logSubject() {
        return "Command";
    }

    @Override
    public LoadResult loadPayload(Claim claim) {
        return LoadResult.of(claim);
    }
}
