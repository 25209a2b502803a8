package io.tailrace.executor.inbound;

import io.tailrace.executor.inbound.InboundRecords.Decision;
import io.tailrace.executor.inbound.InboundRecords.OutboxRow;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What is known about the records before a given one: from the database, in a few queries for a whole batch, and from the
 * batch itself. Valid for one transaction. Not thread-safe.
 */
final class EarlierRecords {

    private final InboundRecords table;
    private final Map<UUID, Decision> byPosition = new HashMap<>();
    private final Map<UUID, Decision> bySenderId = new HashMap<>();
    private final Map<UUID, Decision> byEventId = new HashMap<>();

    /** Has an entry for each event id that was looked up. */
    private final Map<UUID, List<OutboxRow>> outbox = new HashMap<>();

    private final Set<UUID> askedInbox = new HashSet<>();
    private final Map<UUID, Instant> inbox = new HashMap<>();
    private final List<Decision> changed = new ArrayList<>();

    EarlierRecords(InboundRecords table, List<Arrival> batch) throws SQLException {
        this.table = table;
        Set<UUID> eventIds = new HashSet<>();
        Set<UUID> senderIds = new HashSet<>();
        for (Arrival arrival : batch) {
            eventIds.add(arrival.row().id());
            eventIds.add(arrival.former().mark().rowId());
            Optional.ofNullable(arrival.senderId()).ifPresent(senderIds::add);
        }
        for (Decision known : table.at(batch.stream().map(Arrival::position).toList())) {
            byPosition.put(known.position(), known);
            eventIds.add(known.eventId());
        }
        for (Decision latest : table.latestOf(senderIds)) {
            bySenderId.put(Objects.requireNonNull(latest.senderId()), latest);
            eventIds.add(latest.eventId());
        }
        load(eventIds);
    }

    /** Looks up several event ids at once, before they are asked for. */
    void load(Collection<UUID> eventIds) throws SQLException {
        List<UUID> unknown =
                eventIds.stream().filter(id -> !outbox.containsKey(id)).toList();
        if (!unknown.isEmpty()) {
            unknown.forEach(id -> outbox.put(id, new ArrayList<>()));
            table.outboxRows(unknown).forEach(this::addRow);
            table.storedAs(unknown).forEach(stored -> byEventId.putIfAbsent(stored.eventId(), stored));
        }
    }

    @Nullable
    Decision at(UUID position) {
        return byPosition.get(position);
    }

    /** Returns the last stored record with the arrival's source and id. */
    @Nullable
    Decision latestLike(Arrival arrival) {
        return arrival.senderId() == null ? null : bySenderId.get(arrival.senderId());
    }

    @Nullable
    Decision storedAs(UUID eventId) throws SQLException {
        load(List.of(eventId));
        return byEventId.get(eventId);
    }

    List<OutboxRow> rows(UUID eventId) throws SQLException {
        load(List.of(eventId));
        return Objects.requireNonNull(outbox.get(eventId));
    }

    boolean isTaken(UUID eventId) throws SQLException {
        return storedAs(eventId) != null || !rows(eventId).isEmpty();
    }

    /** Most batches never ask. The first question is therefore asked for all ids of the batch. */
    Optional<Instant> inInboxSince(UUID eventId) throws SQLException {
        if (!askedInbox.contains(eventId)) {
            Set<UUID> ids = new HashSet<>(outbox.keySet());
            ids.add(eventId);
            ids.removeAll(askedInbox);
            askedInbox.addAll(ids);
            inbox.putAll(table.inboxTimes(ids));
        }
        return Optional.ofNullable(inbox.get(eventId));
    }

    void addRow(OutboxRow row) {
        outbox.computeIfAbsent(row.id(), _ -> new ArrayList<>()).add(row);
    }

    void add(Decision decision) {
        if (!decision.equals(byPosition.put(decision.position(), decision))) {
            changed.add(decision);
        }
        if (decision.outcome().isStored()) {
            byEventId.put(decision.eventId(), decision);
            Optional.ofNullable(decision.senderId()).ifPresent(id -> bySenderId.put(id, decision));
        }
    }

    void save() throws SQLException {
        table.save(changed);
    }
}
