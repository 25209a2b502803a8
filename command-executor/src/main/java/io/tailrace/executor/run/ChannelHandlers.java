package io.tailrace.executor.run;

import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.handler.Versions;
import io.tailrace.executor.payload.Payloads;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The handlers of commands or of one subscription. Event handlers are adapted, so that events run like commands.
 *
 * @param channel {@code commands}, or the name of a subscription
 */
public record ChannelHandlers(String channel, Handlers handlers) {

    public boolean isCommands() {
        return channel.equals(Topics.COMMANDS);
    }

    /** Returns whether at least one version of the name has a handler. */
    public boolean hasHandler(String name) {
        return isCommands()
                ? handlers.find(name).isPresent()
                : handlers.events().handles(channel, name);
    }

    public Optional<EventHandler> find(EventContent event) {
        return handlers.events().find(channel, event.name(), event.version());
    }

    Optional<CommandHandler> findHandler(Claim claim) {
        if (isCommands()) {
            return handlers.find(claim.name());
        }
        return find(claim.request().requireEvent())
                .map(handler -> handler instanceof EventPayloadHandler<?> typed
                        ? new TypedAdapter<>(claim.name(), typed)
                        : new UntypedAdapter(claim.name(), handler));
    }

    /** Returns the interceptors, outermost first. */
    List<CommandInterceptor> interceptors() {
        return isCommands()
                ? handlers.interceptors()
                : handlers.events().interceptors().stream()
                        .map(ChannelHandlers::adapt)
                        .toList();
    }

    Upcasters upcasters() {
        return isCommands() ? handlers.upcasters() : handlers.events().upcasters();
    }

    PayloadCodec codec() {
        return handlers.payloadCodec().orElse(Payloads.DEFAULT_CODEC);
    }

    /** The subject of log messages about this channel's rows. */
    String logSubject() {
        return isCommands() ? "Command" : "Event of " + channel;
    }

    private static CommandInterceptor adapt(EventInterceptor interceptor) {
        return (context, next) ->
                HandlerInvoker.requireResult(interceptor, interceptor.around((EventContext) context, next));
    }

    /** An event handler as a command handler. The context of an event implements both context types. */
    private interface Adapter extends CommandHandler {

        String name();

        EventHandler handler();

        @Override
        default Set<String> names() {
            return Set.of(name());
        }

        @Override
        default Optional<Versions> versions() {
            return handler().versions();
        }

        @Override
        default Set<String> roles() {
            return handler().roles();
        }
    }

    private record UntypedAdapter(String name, EventHandler handler) implements Adapter {

        @Override
        public Result handle(CommandContext context) throws Exception {
            return HandlerInvoker.requireResult(handler, handler.handle((EventContext) context));
        }
    }

    private record TypedAdapter<P>(String name, EventPayloadHandler<P> handler) implements Adapter, PayloadHandler<P> {

        @Override
        public Class<P> payloadType() {
            return handler.payloadType();
        }

        @Override
        public Optional<String> problemIn(P payload) {
            return handler.problemIn(payload);
        }

        @Override
        public Result handle(P payload, CommandContext context) throws Exception {
            return HandlerInvoker.requireResult(handler, handler.handle(payload, (EventContext) context));
        }
    }
}
