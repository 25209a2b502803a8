package io.tailrace.executor.run;

import io.tailrace.client.Commands;
import io.tailrace.client.DeferredRow;
import io.tailrace.client.Outbox;
import io.tailrace.client.OutboxHook;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceCommand;
import io.tailrace.contract.UserRoles;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.inbound.ReceivedRow;
import io.tailrace.executor.payload.RoundTrip;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The context passed to a handler for one command or event. Confined to the handler's thread, apart from its {@link AnswerRows}. */
class HandlerContext implements CommandContext, WebhookContext {

    private final ClaimRequest request;
    private final ClaimedRow row;
    private final @Nullable Connection connection;
    private final Channel channel;
    private final CommandHandler handler;

    private final AnswerRows answer = new AnswerRows();
    private @Nullable TailraceClient client;
    private boolean isCancelRequested;

    /** Avoids parsing the payload twice, for the payload check and for the handler. */
    private @Nullable Object cachedPayload;

    static HandlerContext of(Claim claim, @Nullable Connection guarded, CommandHandler handler, Channel channel) {
        return claim.request().event() == null
                ? new HandlerContext(claim, guarded, handler, channel)
                : new EventHandlerContext(claim, guarded, handler, channel);
    }

    static HandlerContext of(ExternalRun run, CommandHandler handler, Channel channel) {
        HandlerContext context = of(run.claim, null, handler, channel);
        context.isCancelRequested = run.isCancelRequested();
        return context;
    }

    private HandlerContext(Claim claim, @Nullable Connection guarded, CommandHandler handler, Channel channel) {
        this.request = claim.request();
        this.row = claim.requireRow();
        this.connection = guarded;
        this.handler = handler;
        this.channel = channel;
    }

    ClaimedRow row() {
        return row;
    }

    @Override
    public UUID id() {
        return request.id();
    }

    @Override
    public String source() {
        return channel.source().name();
    }

    @Override
    public String ceSource() {
        return request.source();
    }

    @Override
    public Optional<EventContent> event() {
        return Optional.ofNullable(request.event());
    }

    @Override
    public Optional<Received> received() {
        return request.event() == null ? Optional.empty() : CustomHeaders.markOf(id(), row.headersJson());
    }

    @Override
    public String channelName() {
        return channel.handlers().channel();
    }

    @Override
    public SecretMask mask() {
        return channel.mask(row);
    }

    @Override
    public Connection connection() {
        if (connection == null) {
            throw new IllegalStateException(
                    "%s is external and has no connection; use a plain CommandHandler to write in the command's transaction"
                            .formatted(HandlerWrapper.describe(handler)));
        }
        return connection;
    }

    @Override
    public Outbox outbox() {
        return client().outbox();
    }

    @Override
    public Commands commands() {
        return client().commands();
    }

    @Override
    public void publish(Object event) {
        write(() -> DeferredRow.event(outbox(), event), () -> outbox().publish(connection(), event));
    }

    @Override
    public void schedule(Object command) {
        write(() -> DeferredRow.command(commands(), command), () -> commands().schedule(connection(), command));
    }

    @Override
    public void schedule(Object command, Duration delay) {
        write(
                () -> DeferredRow.command(commands(), command, delay),
                () -> commands().schedule(connection(), command, delay));
    }

    @Override
    public void schedule(Object command, Instant runAt) {
        write(
                () -> DeferredRow.command(commands(), command, runAt),
                () -> commands().schedule(connection(), command, runAt));
    }

    private interface Write {
        UUID run() throws SQLException;
    }

    /** A handler with a transaction writes at once, so that the row keeps its order among the handler's other writes. */
    private void write(Supplier<DeferredRow> later, Write atOnce) {
        if (handler instanceof ExternalHandler) {
            answer.add(later.get());
            return;
        }
        try {
            atOnce.run();
        } catch (SQLException e) {
            throw new IllegalStateException("the row cannot be inserted: " + e.getMessage(), e);
        }
    }

    AnswerRows answer() {
        return answer;
    }

    /** Each run has its own client, so that one row's origin cannot leak into the next. */
    private synchronized TailraceClient client() {
        if (client == null) {
            client = TailraceClient.builder()
                    .json(RoundTrip.writer(channel.handlers().handlers()))
                    .tables(channel.source().tables())
                    .tracing(channel.handlers().handlers().tracing().orElse(null))
                    .outboxMode(channel.outboxMode())
                    .origin(() -> origin().causedBy(id()))
                    .build();
        }
        return client;
    }

    @Override
    public String name() {
        return row.name();
    }

    @Override
    public int version() {
        return channel.handlers().version(row, eventVersion(), handler);
    }

    @Override
    public Optional<String> orderingKey() {
        return Optional.ofNullable(row.orderingKey());
    }

    @Override
    public Optional<Bytes> payload() {
        return Optional.ofNullable(row.payload());
    }

    @Override
    public String contentType() {
        return row.contentType();
    }

    @Override
    public <T> T payloadAs(Class<T> type) throws PayloadUnreadable {
        Object cached = cachedPayload;
        if (cached != null && cached.getClass() == type) {
            return type.cast(cached);
        }
        T value = channel.handlers().read(row, eventVersion(), handler, type);
        cachedPayload = value;
        // An event that a command carries has no row in the outbox yet.
        if (!channel.handlers().isCommands() || type.isAnnotationPresent(TailraceCommand.class)) {
            OutboxHook.hasRow(value);
        }
        return value;
    }

    @Override
    public Map<String, String> headers() {
        try {
            return CustomHeaders.forHandler(row.headersJson());
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException(
                    "the headers of row " + id() + " are not an object of strings, numbers and booleans", e);
        }
    }

    @Override
    public Origin origin() {
        return UserRoles.join(row.origin(), this::headers);
    }

    private OptionalInt eventVersion() {
        EventContent event = request.event();
        return event == null ? OptionalInt.empty() : OptionalInt.of(event.version());
    }

    @Override
    public int attempt() {
        return row.progress().attempts() + 1;
    }

    @Override
    public boolean isLastAttempt() {
        return attempt() >= FailurePolicy.maxAttempts(row, channel.config().policyOf(row.name()));
    }

    @Override
    public boolean isCancelRequested() {
        return isCancelRequested;
    }

    private static final class EventHandlerContext extends HandlerContext implements EventContext {

        EventHandlerContext(Claim claim, @Nullable Connection guarded, CommandHandler handler, Channel channel) {
            super(claim, guarded, handler, channel);
        }

        @Override
        public String subscription() {
            return super.channel.handlers().channel();
        }

        @Override
        public Instant committedAt() {
            return received()
                    .flatMap(Received::time)
                    .orElseGet(() -> Instant.ofEpochMilli(
                            super.request.requireEvent().raw().committedMillis()));
        }

        @Override
        public boolean isReplay() {
            return super.request.requireEvent().replay()
                    || (received().isPresent() && headers().containsKey(ReceivedRow.SENDER_REPLAY_ID));
        }
    }
}
