package io.tailrace.executor.run;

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
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.handler.Versions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * The handlers of one subscription, adapted so that events run like commands.
 *
 * @param channel the subscription's name
 * @param payloadLoader loads a payload that the record does not carry
 */
public record EventChannelHandlers(String channel, Handlers handlers, Function<Claim, LoadResult> payloadLoader)
        implements ChannelHandlers {

    @Override
    public Optional<CommandHandler> findHandler(Claim claim) {
        return find(claim.request().requireEvent())
                .map(handler -> handler instanceof EventPayloadHandler<?> typed
                        ? new TypedAdapter<>(claim.name(), typed)
                        : new UntypedAdapter(claim.name(), handler));
    }

    public Optional<EventHandler> find(EventContent event) {
        return handlers.events().find(channel, event.name(), event.version());
    }

    @Override
    public boolean hasHandler(String name) {
        return handlers.events().handles(channel, name);
    }

    @Override
    public List<CommandInterceptor> interceptors() {
        return handlers.events().interceptors().stream()
                .map(EventChannelHandlers::adapt)
                .toList();
    }

    @Override
    public Upcasters upcasters() {
        return handlers.events().upcasters();
    }

    @Override
    public String logSubject() {
        return "Event of " + channel;
    }

    @Override
    public LoadResult loadPayload(Claim claim) {
        return claim.request().requireEvent().payloadOmitted() ? payloadLoader.apply(claim) : LoadResult.of(claim);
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
