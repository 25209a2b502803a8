package io.tailrace.operations.trace;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.trace.WaitingEvents.Queue;
import io.tailrace.operations.trace.WaitingKey.Head;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * One search for waiting keys, which names the tenant of each head. A key belongs to a tenant if any of its waiting
 * rows does, because one tenant's row can wait behind another's.
 *
 * <p>Only a command has its tenant in its table. That of an event is in the headers that the router keeps on the lane,
 * also for a subscription. A row that stops its key has no such header there, so its dead letter is asked. Not
 * thread-safe.
 */
final class KeySearch {

    /** One subject for all lanes, so that an outage of Kafka is awaited once. */
    static final String LANES = "the router's waiting events";

    private record LaneRow(LaneKey lane, String id) {}

    private record InboxRow(String channel, String id) {}

    private final TailraceConfig config;
    private final DeadLetterAdmin letters;
    private final Optional<String> key;
    private final Optional<String> tenant;
    final Gaps gaps;

    KeySearch(TailraceConfig config, DeadLetterAdmin letters, Optional<String> key, Optional<String> tenant) {
        this.config = config;
        this.letters = letters;
        this.key = key;
        this.tenant = tenant;
        this.gaps = new Gaps(config.kafka());
    }

    /** Returns the keys of routed events. Throws if the lanes cannot be read. */
    List<WaitingKey> inRouter(EventLanes lanes) {
        return withTenantsOfLetters(queues(lanes)).stream()
                .filter(queue -> tenant.isEmpty() || lastOfTenant(queue).isPresent())
                .map(queue -> queue.summary().withTenant(queue.rows().getFirst().tenant()))
                .sorted(WaitingKey.URGENCY)
                .toList();
    }

    /** Returns the keys of one source's commands and subscriptions. Throws if the database fails. */
    List<WaitingKey> inTables(SourceConfig source, TableRows tables, EventLanes subscriptionLanes) {
        if (tenant.isEmpty()) {
            List<WaitingKey> keys = tables.keys(key, gaps.texts);
            return keys.stream().allMatch(each -> each.channel().equals(Topics.COMMANDS))
                    ? keys
                    : withTenantsOfLanes(keys, read(subscriptionLanes, source));
        }
        List<Queue> queues = read(subscriptionLanes, source);
        Map<String, List<UUID>> inboxRows = new HashMap<>();
        for (Queue queue : queues) {
            lastOfTenant(queue)
                    .flatMap(row -> OperatorDatabase.parseUuid(row.id()))
                    .ifPresent(id -> inboxRows
                            .computeIfAbsent(queue.lane().channel(), _ -> new ArrayList<>())
                            .add(id));
        }
        return withTenantsOfLanes(tables.keysOfTenant(tenant.get(), inboxRows, key, gaps.texts), queues);
    }

    /** The last row is the one that most likely still waits when the table is read. */
    private Optional<Head> lastOfTenant(Queue queue) {
        return queue.rows().stream().filter(row -> row.tenant().equals(tenant)).reduce((_, later) -> later);
    }

    private List<Queue> queues(EventLanes lanes) {
        return lanes.read(gaps.texts).queues(key, tenant, gaps.texts);
    }

    private List<Queue> read(EventLanes lanes, SourceConfig source) {
        List<Queue> queues = new ArrayList<>();
        if (!config.subscriptions().isEmpty()) {
            gaps.attempt(LANES, () -> queues.addAll(queues(lanes)));
        }
        String ceSource = config.of(source).ceSource();
        queues.removeIf(queue -> !queue.lane().source().equals(ceSource));
        return withTenantsOfLetters(queues);
    }

    private static List<WaitingKey> withTenantsOfLanes(List<WaitingKey> keys, List<Queue> queues) {
        Map<InboxRow, String> tenants = new HashMap<>();
        queues.forEach(queue -> queue.rows()
                .forEach(row -> row.tenant()
                        .ifPresent(id -> tenants.put(new InboxRow(queue.lane().channel(), row.id()), id))));
        return keys.stream()
                .map(each -> each.channel().equals(Topics.COMMANDS)
                        ? each
                        : each.withTenant(Optional.ofNullable(tenants.get(
                                new InboxRow(each.channel(), each.head().id())))))
                .toList();
    }

    private List<Queue> withTenantsOfLetters(List<Queue> queues) {
        Map<LaneRow, String> tenants = tenantsOfStoppedRows(queues);
        return queues.stream()
                .map(queue -> new Queue(
                        queue.lane(),
                        queue.summary(),
                        queue.rows().stream()
                                .map(row -> isStopped(row)
                                        ? row.with(
                                                Optional.ofNullable(tenants.get(new LaneRow(queue.lane(), row.id()))))
                                        : row)
                                .toList()))
                .toList();
    }

    private Map<LaneRow, String> tenantsOfStoppedRows(List<Queue> queues) {
        Map<String, Set<String>> idsByChannel = new HashMap<>();
        for (Queue queue : queues) {
            queue.rows().stream()
                    .filter(KeySearch::isStopped)
                    .forEach(row -> idsByChannel
                            .computeIfAbsent(queue.lane().channel(), _ -> new HashSet<>())
                            .add(row.id()));
        }
        Map<LaneRow, String> tenants = new HashMap<>();
        idsByChannel.forEach((channel, ids) -> gaps.attempt(RowLookup.lettersOf(channel), () -> {
            for (DeadLetter letter : letters.listWithoutPayloads(channel, DeadLetterFilter.ofRows(ids))) {
                // Events of different tenants can share an id, so the lane must match too.
                LaneKey lane = LaneKey.of(
                        channel, letter.source(), letter.orderingKey().orElse(null), letter.rowId());
                letter.tenant().ifPresent(id -> tenants.put(new LaneRow(lane, letter.rowId()), id));
            }
        }));
        return tenants;
    }

    private static boolean isStopped(Head row) {
        return row.progress().state() == RowState.STOPPED;
    }
}
