package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.UserRoles;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.RunInfo;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.run.ChannelHandlers.EventAdapter;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Describes a run to its interceptors. Two are equal if the interceptors could not tell them apart. */
record RunDetails(
        UUID id,
        String source,
        String name,
        Optional<String> subscription,
        Optional<String> orderingKey,
        Map<String, String> headers,
        Origin origin,
        int attempt,
        boolean isReplay,
        Object handler)
        implements RunInfo {

    /** Stands for every run if there are no interceptors. */
    static final RunDetails UNOBSERVED = new RunDetails(
            new UUID(0, 0), "", "", Optional.empty(), Optional.empty(), Map.of(), Origin.NONE, 0, false, "");

    RunDetails {
        origin = UserRoles.join(origin, () -> headers);
    }

    /** Describes the run of a locked row. */
    static RunDetails of(Channel channel, Claim claim, CommandHandler handler) {
        ClaimedRow row = claim.requireRow();
        EventContent event = claim.request().event();
        // A replayed row keeps the reason of its dead letter.
        boolean isReplay = row.progress().reason() != null || (event != null && event.replay());
        return new RunDetails(
                claim.id(),
                channel.source().name(),
                row.name(),
                subscriptionOf(channel),
                Optional.ofNullable(row.orderingKey()),
                CustomHeaders.forHandler(row.headersJson()),
                row.origin(),
                row.progress().attempts() + 1,
                isReplay,
                registered(handler));
    }

    private static Object registered(Object handler) {
        if (handler instanceof HandlerWrapper wrapper) {
            return wrapper.wrapped();
        }
        if (handler instanceof HandlerWrapper.OfEvents wrapper) {
            return wrapper.wrapped();
        }
        return handler instanceof EventAdapter adapter ? registered(adapter.handler()) : handler;
    }

    /** Predicts a first run from its record. Empty if the record is not the row as it was inserted, or has no handler. */
    static Optional<RunDetails> expectedFrom(Channel channel, DueRecord record) {
        ClaimRequest row = record.row();
        Headers headers = record.headers();
        if (record.isFromLane()
                || row.rejected()
                || row.revision() != 0
                || headers.text(HeaderName.CONTROL).isPresent()) {
            return Optional.empty();
        }
        return row.event() != null
                ? expectedFrom(channel, row)
                : first(channel, row, record.name(), CustomHeaders.toJson(headers), headers.origin());
    }

    /** Predicts the first run of an event. Empty if it has no handler. */
    static Optional<RunDetails> expectedFrom(Channel channel, ClaimRequest row) {
        EventContent event = row.requireEvent();
        return first(channel, row, event.name(), event.headersJson(), event.origin());
    }

    private static Optional<RunDetails> first(
            Channel channel, ClaimRequest row, String name, @Nullable String headersJson, Origin origin) {
        return channel.handlers()
                .find(name, () -> row)
                .map(handler -> new RunDetails(
                        row.id(),
                        channel.source().name(),
                        name,
                        subscriptionOf(channel),
                        Optional.ofNullable(row.orderingKey()),
                        CustomHeaders.forHandler(headersJson),
                        origin,
                        1,
                        false,
                        registered(handler)));
    }

    private static Optional<String> subscriptionOf(Channel channel) {
        return channel.handlers().isCommands()
                ? Optional.empty()
                : Optional.of(channel.handlers().channel());
    }

    /** Omits the headers, which may hold secrets. */
    @Override
    public String toString() {
        return "rowId=%s name=%s attempt=%d".formatted(id, SafeText.of(name), attempt);
    }
}
