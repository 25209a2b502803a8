package io.tailrace.executor.run;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadTypes;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RowHandler;
import io.tailrace.executor.handler.RowInterceptor;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.handler.Versions;
import io.tailrace.executor.payload.Payloads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The handlers, interceptors and upcasters of commands or of one subscription. Event handlers are adapted, so that
 * events run like commands.
 *
 * @param channel {@code commands}, or the name of a subscription
 * @param webhook gets all events of the subscription, in place of event handlers
 * @param patterns any other event has no handler here
 */
public record ChannelHandlers(
        String channel, Handlers handlers, @Nullable ExternalHandler webhook, OwnPatterns patterns) {

    /** For commands, and for a caller that selects the events itself. */
    public ChannelHandlers(String channel, Handlers handlers) {
        this(channel, handlers, null, OwnPatterns.ALL);
    }

    /** @param patterns those that this executor may run now; asked for each event, so it must answer at once */
    public ChannelHandlers(
            String channel, Handlers handlers, @Nullable ExternalHandler webhook, Supplier<List<String>> patterns) {
        this(channel, handlers, webhook, new OwnPatterns(patterns));
    }

    public boolean hasWebhook() {
        return webhook != null;
    }

    public boolean isCommands() {
        return channel.equals(Topics.COMMANDS);
    }

    /** Returns whether at least one version of the name has a handler. */
    public boolean hasHandler(String name) {
        return isCommands()
                ? handlers.find(name).isPresent()
                : patterns.take(name) && (hasWebhook() || handlers.events().handles(channel, name));
    }

    public boolean isExternal(String name) {
        return isCommands() ? handlers.find(name).orElse(null) instanceof ExternalHandler : hasWebhook();
    }

    /**
     * Returns the name to pause for an event that has no handler. If another version has one, the name gets the event's
     * version as a suffix. This executor would otherwise resume the name again and again, and so reset its timeout.
     */
    String nameToPause(String eventName, int version) {
        return RowName.event(eventName)
                .name()
                .filter(_ -> hasHandler(eventName))
                .flatMap(name ->
                        RowName.event(name.unversioned() + ".v" + version).name())
                .map(RowName::text)
                .orElse(eventName);
    }

    public Optional<EventHandler> find(EventContent event) {
        return handlers.events()
                .find(channel, event.name(), event.version())
                .filter(_ -> patterns.take(event.name(), event.version()));
    }

    private Optional<ExternalHandler> findWebhook(EventContent event) {
        return Optional.ofNullable(webhook).filter(_ -> patterns.take(event.name(), event.version()));
    }

    /** Returns the handler as it was registered. Asks for the row only if that is an event. */
    Optional<RowHandler> find(String name, Supplier<ClaimRequest> row) {
        if (webhook != null) {
            return findWebhook(row.get().requireEvent()).map(RowHandler.class::cast);
        }
        return (isCommands() ? handlers.find(name) : find(row.get().requireEvent())).map(RowHandler.class::cast);
    }

    /** Names the first interceptor that keeps rows from sharing a transaction. */
    Optional<String> objectionToSharing() {
        List<RowInterceptor> all = new ArrayList<>(handlers.runInterceptors());
        all.addAll(isCommands() ? handlers.interceptors() : handlers.events().interceptors());
        Stream<String> ofTransaction = all.stream()
                .filter(each -> !each.allowsSharedTransaction())
                .map(each -> each.getClass().getName() + " does not return true from allowsSharedTransaction()");
        Stream<String> ofSession = handlers.runInterceptors().stream()
                .filter(each -> handlers.transactions().isPresent() && !each.allowsSharedSession())
                .map(each -> each.getClass().getName() + " does not return true from allowsSharedSession()");
        return Stream.concat(ofTransaction, ofSession).findFirst();
    }

    Optional<CommandHandler> findHandler(Claim claim) {
        if (webhook != null) {
            return findWebhook(claim.request().requireEvent()).map(CommandHandler.class::cast);
        }
        return isCommands()
                ? handlers.find(claim.name())
                : find(claim.request().requireEvent())
                        .map(handler -> new EventAdapter(Set.of(claim.name()), handler.versions(), handler));
    }

    /** Returns the interceptors, outermost first. */
    List<CommandInterceptor> interceptors() {
        return isCommands()
                ? handlers.interceptors()
                : handlers.events().interceptors().stream()
                        .map(ChannelHandlers::adapt)
                        .toList();
    }

    /**
     * Returns the payload's version after upcasting.
     *
     * @param eventVersion an event's version; empty for a command, whose version is part of its name
     */
    int version(ClaimedRow row, OptionalInt eventVersion, CommandHandler handler) {
        return versionOf(row.name(), eventVersion)
                + upcasters(row.name(), eventVersion, handler).size();
    }

    <T> T read(ClaimedRow row, OptionalInt eventVersion, CommandHandler handler, Class<T> type)
            throws PayloadUnreadable {
        Bytes bytes = row.payload();
        if (bytes == null) {
            throw new PayloadUnreadable(row.name() + " has no payload, but its handler expects " + type.getName());
        }

        return Payloads.read(bytes.array(), upcasters(row.name(), eventVersion, handler), codec(), type);
    }

    /** Tries a stored command's payload against its handler's type, without running the handler. */
    public Optional<String> problemIn(String commandName, byte[] payload) {
        return handlers.find(commandName)
                .flatMap(handler -> PayloadTypes.of(handler)
                        .flatMap(type -> Payloads.problemIn(
                                payload, upcasters(commandName, OptionalInt.empty(), handler), codec(), type)));
    }

    PayloadCodec codec() {
        return handlers.payloadCodec().orElse(Payloads.DEFAULT_CODEC);
    }

    private List<Upcaster> upcasters(String rowName, OptionalInt eventVersion, CommandHandler handler) {
        if (hasWebhook()) {
            // Its request has the payload as written.
            return List.of();
        }
        Upcasters all = isCommands() ? handlers.upcasters() : handlers.events().upcasters();
        int targetVersion = handler.versions().map(Versions::to).orElse(Integer.MAX_VALUE);
        return nameOf(rowName)
                .map(name ->
                        all.chain(String.join(".", name.segments()), versionOf(rowName, eventVersion), targetVersion))
                .orElse(List.of());
    }

    private static int versionOf(String rowName, OptionalInt eventVersion) {
        return nameOf(rowName).map(name -> name.version(eventVersion).orElse(1)).orElse(1);
    }

    /** Every valid event name is also a valid command name. */
    private static Optional<RowName> nameOf(String rowName) {
        return RowName.command(rowName).name();
    }

    private static CommandInterceptor adapt(EventInterceptor interceptor) {
        return (context, next) ->
                HandlerInvoker.requireResult(interceptor, interceptor.around((EventContext) context, next));
    }

    /** An event handler as a command handler. The context of an event implements both context types. */
    record EventAdapter(Set<String> names, Optional<Versions> versions, EventHandler handler)
            implements CommandHandler {

        @Override
        public Set<String> roles() {
            return handler.roles();
        }

        @Override
        public Result handle(CommandContext context) throws Exception {
            EventContext event = (EventContext) context;
            return HandlerInvoker.requireResult(
                    handler,
                    handler instanceof EventPayloadHandler<?> typed ? handle(typed, event) : handler.handle(event));
        }

        private static <P> Result handle(EventPayloadHandler<P> typed, EventContext event) throws Exception {
            return typed.handle(event.payloadAs(typed.payloadType()), event);
        }
    }
}
