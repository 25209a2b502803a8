package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.KeyPurpose;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ExecutorReply;
import io.tailrace.postgres.format.HeadersColumn;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Bundles the table, handlers and settings that a worker needs to run commands, or one subscription's events.
 *
 * @param subscription empty for commands, and where no configuration has it
 * @param clock used for snoozes
 * @param jitter uniform in [0, 1)
 */
public record Channel(
        RowTable table,
        ChannelHandlers handlers,
        Optional<SubscriptionConfig> subscription,
        ExecutorConfig config,
        SourceConfig source,
        OutboxMode outboxMode,
        KnownSecrets secrets,
        Clock clock,
        DoubleSupplier jitter) {

    /** Time for the claim and the stamp. It also lets the executor detect a handler timeout before the server does. */
    private static final Duration TRANSACTION_MARGIN = Duration.ofSeconds(5);

    public static Channel of(
            TailraceConfig config, ChannelHandlers handlers, KnownSecrets secrets, Clock clock, DoubleSupplier jitter) {
        SourceConfig source = config.source();
        Duration limit = transactionLimit(config.executor());
        RowTable table = tableOf(handlers, source.tables(), limit);
        Optional<SubscriptionConfig> subscription = config.subscriptions().stream()
                .filter(each -> each.name().equals(handlers.channel()))
                .findFirst();
        return new Channel(
                table,
                handlers,
                subscription,
                config.executor(),
                source,
                config.outbox().mode(),
                secrets,
                clock,
                jitter);
    }

    private static RowTable tableOf(ChannelHandlers handlers, TableNames names, Duration limit) {
        if (handlers.isCommands()) {
            return new CommandTable(names, limit);
        }
        return handlers.hasWebhook()
                ? InboxTable.withLeases(handlers.channel(), names, limit)
                : new InboxTable(handlers.channel(), names, limit);
    }

    /** The maximum duration of a transaction, which the server also enforces. */
    public static Duration transactionLimit(ExecutorConfig config) {
        return config.handlerTimeout().plus(TRANSACTION_MARGIN);
    }

    /** The application's transaction manager, if it has one. */
    @Nullable
    Transactions manager() {
        return handlers.handlers().transactions().orElse(null);
    }

    FailurePolicy policy(Claim claim, RowTask task) {
        return policy(claim, task.record().headers(), ClaimState.of(task).conflicts(), config.handlerTimeout());
    }

    /** @param record may name secrets that only the router knows */
    FailurePolicy policy(Claim claim, Headers record, int conflicts, Duration timeout) {
        ClaimedRow row = claim.requireRow();
        SecretMask mask = mask(row, pathsOf(row).merge(SecretPaths.of(record)));
        Duration handlerWait = config.onMissingHandler() == ExecutorConfig.MissingHandler.WAIT
                ? ChronoUnit.FOREVER.getDuration()
                : config.missingHandlerTimeout();
        return new FailurePolicy(
                row,
                config.policyOf(row.name()),
                timeout,
                mask,
                conflicts,
                clock.instant(),
                jitter.getAsDouble(),
                handlerWait);
    }

    /** Whether this executor's settings let the events of a name be set aside, and it handles no version of that name. */
    public boolean maySetAside(String name) {
        return subscription.filter(own -> own.missing().setsAside()).isPresent()
                && config.switchedOffReason(name).isEmpty()
                && !handlers.hasHandler(
                        RowName.event(name).name().map(RowName::unversioned).orElse(name));
    }

    /** Whether the claimed row stops its key if it is given up. */
    boolean stopsKey(Claim claim) {
        ClaimedRow row = claim.requireRow();
        Headers headers = HeadersColumn.everyString(row.headersJson()).toBuilder()
                .put(HeaderName.CE_ID, claim.id().toString())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, row.orderingKey())
                .putIfPresent(HeaderName.CE_CAUSATIONID, row.origin().causationId())
                .build();
        return row.orderingKey() != null
                && config.onDeadLetterOf(row.name())
                        .stopsKey(
                                handlers.isCommands()
                                        ? KeyPurpose.commandAsksForOrder(headers)
                                        : KeyPurpose.eventAsksForOrder(headers));
    }

    /** The router writes the dead letter. A reply that was built from its row has no paths for that yet. */
    ExecutorReply withSecrets(ExecutorReply reply) {
        Headers marked = secrets.current().mark(reply.headers(), handlers.isCommands());
        return new ExecutorReply(reply.key(), reply.value(), marked, reply.peer());
    }

    SecretMask mask(ClaimedRow row) {
        return mask(row, pathsOf(row));
    }

    private SecretPaths pathsOf(ClaimedRow row) {
        SecretPaths paths = secrets.current().hidden().of(row.name(), handlers.isCommands());
        return Objects.requireNonNullElse(row.headersJson(), "").contains(Received.SECRETS)
                ? paths.merge(SecretPaths.of(HeadersColumn.everyString(row.headersJson())))
                : paths;
    }

    /** A handler sees all headers of an event's record, also if an interceptor has pushed them past the size limit. */
    static SecretMask mask(ClaimedRow row, SecretPaths paths) {
        return paths.isEmpty()
                ? SecretMask.NONE
                : paths.mask(row.payload(), row.contentType(), HeadersColumn.everyString(row.headersJson()));
    }
}
