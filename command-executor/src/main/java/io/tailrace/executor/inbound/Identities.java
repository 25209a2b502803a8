package io.tailrace.executor.inbound;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.contract.record.Sha256;
import io.tailrace.executor.inbound.Arrival.Kind;
import io.tailrace.executor.inbound.InboundRecords.Decision;
import io.tailrace.executor.inbound.InboundRecords.OutboxRow;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides which event each record of a batch is. The inbox knows an event by its id alone, so two records get one id only
 * on a fact or a stated setting. Single use; not thread-safe.
 *
 * <table>
 * <caption>The first matching rule applies</caption>
 * <tr><td>the record was stored before</td><td>the id that it had, whatever the settings are now</td></tr>
 * <tr><td>its sender's id is new</td><td>a new event</td></tr>
 * <tr><td>{@code event-id} is stated</td><td>the earlier event</td></tr>
 * <tr><td>different CloudEvents have had its id</td><td>a new event, because that id identifies nothing</td></tr>
 * <tr><td>the last record with its id had the same content</td><td>the earlier event</td></tr>
 * <tr><td>a Tailrace sender has published its id and name again, in another epoch</td><td>the earlier event</td></tr>
 * <tr><td>otherwise</td><td>a new event</td></tr>
 * </table>
 *
 * <p>A stored event may not have been handled. Its row is therefore written again if the outbox lacks it or has it in
 * another form, and the inbox prevents a second effect. An erased event is never written again.
 */
final class Identities {

    /** How far a sender's clock may be ahead of the database's. */
    private static final Duration CLOCK_MARGIN = Duration.ofHours(1);

    /**
     * @param rows to be inserted, in this order
     * @param outcomes of the readable records
     */
    record Result(List<ReceivedRow> rows, List<Decision> outcomes) {}

    private final InboundRecords table;
    private final TailraceConfig config;
    private final String ownSource;
    private final Map<String, String> inboundOfTopic;
    private final List<Arrival> batch;
    private final EarlierRecords earlier;
    private final Map<UUID, ReceivedRow> rows = new LinkedHashMap<>();
    private final List<Decision> outcomes = new ArrayList<>();

    Identities(InboundRecords table, TailraceConfig config, Map<String, String> inboundOfTopic, List<Arrival> batch)
            throws SQLException {
        this.table = table;
        this.config = config;
        this.ownSource = config.ceSource();
        this.inboundOfTopic = inboundOfTopic;
        this.batch = batch;
        this.earlier = new EarlierRecords(table, batch);
    }

    /** Stores the decisions in the caller's transaction, which must also insert the rows. */
    Result decide() throws SQLException {
        earlier.load(
                batch.stream().flatMap(arrival -> ownIdIn(arrival).stream()).toList());
        for (Arrival arrival : batch) {
            identify(arrival);
        }
        earlier.save();
        table.erasedAmong(rows.keySet()).forEach(rows::remove);
        return new Result(List.copyOf(rows.values()), outcomes);
    }

    private void identify(Arrival arrival) throws SQLException {
        Decision known = earlier.at(arrival.position());
        boolean wasStored = known != null && known.outcome().isStored();
        if (arrival.kind() == Kind.UNREADABLE) {
            if (earlier.rows(arrival.row().id()).isEmpty()) {
                insert(arrival.row());
            }
        } else if (arrival.kind() == Kind.OWN || isCopyOfOwn(arrival, known)) {
            if (!wasStored) {
                note(arrival, arrival.position(), 0, InboundOutcome.OWN);
            }
        } else if (known != null && wasStored) {
            storeAgain(arrival, known.eventId(), known.outcome());
        } else if (known != null && isStillRepeat(known, arrival)) {
            repeat(arrival, known.eventId());
        } else {
            identifyAnew(arrival);
        }
    }

    private void identifyAnew(Arrival arrival) throws SQLException {
        Received former = arrival.former().mark();
        UUID formerId = withinSource(former);
        // A row that has no decision was stored by release 0.4.
        OutboxRow old = earlier.storedAs(formerId) == null ? receivedRow(formerId) : null;
        Decision latest = earlier.latestLike(arrival);
        if (old != null && isSameRecord(old.mark().orElseThrow(), former)) {
            storeAgain(arrival, formerId, InboundOutcome.STORED);
        } else if (latest != null) {
            boolean isCopiedId = arrival.kind() == Kind.CLOUD_EVENT && latest.ordinal() > 0;
            follow(
                    arrival,
                    latest.eventId(),
                    !isCopiedId && (isSameEvent(latest, arrival) || isRecovered(latest, arrival)));
        } else if (old != null && goesByFormerId(arrival)) {
            follow(
                    arrival,
                    formerId,
                    hasContent(
                            old,
                            arrival,
                            arrival.former().key(),
                            arrival.former().tenant()));
        } else {
            UUID id = withinSource(arrival.row().mark());
            if (!id.equals(formerId) && wasHandledAs(formerId, arrival)) {
                id = formerId;
            }
            insert(store(arrival, earlier.isTaken(id) ? arrival.position() : id, InboundOutcome.STORED));
        }
    }

    /** Decides on a record whose sender's id an earlier event has. */
    private void follow(Arrival arrival, UUID earlierEvent, boolean isEqual) throws SQLException {
        if (isEqual) {
            repeat(arrival, earlierEvent);
        } else if (arrival.kind() == Kind.STATED) {
            note(arrival, earlierEvent, 0, InboundOutcome.MERGED);
        } else {
            UUID ofContent = arrival.row().id();
            boolean keepsId = arrival.kind() == Kind.HEADER_ENTITY
                    && !earlier.isTaken(ofContent)
                    && (earlier.inInboxSince(ofContent).isEmpty() || wasHandledAs(ofContent, arrival));
            insert(store(arrival, keepsId ? ofContent : arrival.position(), InboundOutcome.SHARED));
        }
    }

    /** A record that is read again becomes the latest of its id too, and the records after it then follow in their order. */
    private ReceivedRow store(Arrival arrival, UUID eventId, InboundOutcome outcome) {
        Decision latest = earlier.latestLike(arrival);
        long ordinal = outcome == InboundOutcome.SHARED ? 1 : 0;
        if (latest != null) {
            ordinal = latest.ordinal() + (latest.position().equals(arrival.position()) ? 0 : 1);
        }
        note(arrival, eventId, ordinal, outcome);
        return rowOf(arrival, eventId, outcome);
    }

    private void storeAgain(Arrival arrival, UUID eventId, InboundOutcome outcome) throws SQLException {
        ReceivedRow row = store(arrival, eventId, outcome);
        OutboxRow present = receivedRow(eventId);
        if (present == null || !isCurrent(present, row)) {
            insert(row.withHeader(ReceivedRow.REREAD, "true"));
        }
    }

    private void repeat(Arrival arrival, UUID eventId) throws SQLException {
        note(arrival, eventId, 0, InboundOutcome.REPEATED);
        OutboxRow present = receivedRow(eventId);
        if (present == null || !present.name().equals(arrival.row().name())) {
            Decision first = earlier.storedAs(eventId);
            insert(rowOf(arrival, eventId, first == null ? InboundOutcome.STORED : first.outcome())
                    .withHeader(ReceivedRow.REREAD, "true"));
        }
    }

    private ReceivedRow rowOf(Arrival arrival, UUID eventId, InboundOutcome outcome) {
        ReceivedRow row = arrival.row().withId(eventId);
        return outcome == InboundOutcome.SHARED || row.mark().source().equals(ownSource) ? row.withSharedId() : row;
    }

    private void insert(ReceivedRow row) {
        if (rows.putIfAbsent(row.id(), row) == null) {
            // The batch has decided on this row, so its content is never compared.
            earlier.addRow(new OutboxRow(row.id(), Optional.of(row.mark()), row.name(), null, null, null, null));
        }
    }

    private void note(Arrival arrival, UUID eventId, long ordinal, InboundOutcome outcome) {
        Decision decision = new Decision(
                arrival.position(),
                eventId,
                arrival.senderId(),
                arrival.digest(),
                arrival.senderEpoch(),
                ordinal,
                arrival.topic(),
                arrival.kind() == Kind.OWN ? "" : arrival.row().name(),
                outcome);
        earlier.add(decision);
        outcomes.add(decision);
    }

    /** Later records must not change the decision, but another {@code event-id} or {@code event-name} can. */
    private boolean isStillRepeat(Decision known, Arrival arrival) throws SQLException {
        if (known.outcome() != InboundOutcome.REPEATED || !Objects.equals(known.senderId(), arrival.senderId())) {
            return false;
        }
        Decision first = earlier.storedAs(known.eventId());
        if (first == null || isUnchanged(known, arrival) || isSameEvent(first, arrival)) {
            return true;
        }
        // A setting has changed the digest, which proves nothing until the first record is read again too.
        return first.digest().equals(known.digest())
                && known.name().equals(arrival.row().name());
    }

    private static boolean isUnchanged(Decision known, Arrival arrival) {
        return known.digest().equals(arrival.digest())
                && known.name().equals(arrival.row().name());
    }

    /** Within one inbound, another name for equal content is a corrected name. Two inbounds mean two events by two names. */
    private boolean isSameEvent(Decision stored, Arrival arrival) {
        return isUnchanged(stored, arrival)
                || (stored.digest().equals(arrival.digest())
                        && arrival.row().mark().inbound().equals(inboundOfTopic.get(stored.topic())));
    }

    /**
     * A sender that has lost its raw topics publishes its outbox again, in a new epoch. By then a payload may have lost its
     * secrets. The records that a stream processor derives from one record all have that record's epoch.
     */
    private static boolean isRecovered(Decision stored, Arrival arrival) {
        return arrival.kind() == Kind.CLOUD_EVENT
                && stored.senderEpoch() != null
                && arrival.senderEpoch() != null
                && !stored.senderEpoch().equals(arrival.senderEpoch())
                && stored.topic().equals(arrival.topic())
                && stored.name().equals(arrival.row().name());
    }

    /** The time tells a record from the one at its offset in a recreated topic. */
    private static boolean isSameRecord(Received one, Received other) {
        return one.position().equals(other.position()) && one.time().equals(other.time());
    }

    private static boolean goesByFormerId(Arrival arrival) {
        return arrival.senderId() != null
                && (arrival.kind() != Kind.STATED
                        || arrival.row()
                                .mark()
                                .id()
                                .equals(arrival.former().mark().id()));
    }

    /** Whether only the inbox or an erasure remembers the id, and the record is old enough to have been that event. */
    private boolean wasHandledAs(UUID eventId, Arrival arrival) throws SQLException {
        return !earlier.isTaken(eventId)
                && earlier.inInboxSince(eventId)
                        .filter(since -> arrival.former().timestampMillis()
                                <= since.plus(CLOCK_MARGIN).toEpochMilli())
                        .isPresent();
    }

    /** Derives another id as long as the id belongs to an own event or to another source. */
    private UUID withinSource(Received mark) throws SQLException {
        UUID id = mark.rowId();
        while (!earlier.rows(id).isEmpty()
                && earlier.rows(id).stream()
                        .flatMap(row -> row.mark().stream())
                        .noneMatch(other -> other.source().equals(mark.source()))) {
            id = RowIds.ofName(mark.source(), id.toString());
        }
        return id;
    }

    private @Nullable OutboxRow receivedRow(UUID eventId) throws SQLException {
        return earlier.rows(eventId).stream()
                .filter(row -> row.mark().isPresent())
                .findFirst()
                .orElse(null);
    }

    private Optional<UUID> ownIdIn(Arrival arrival) {
        Received mark = arrival.row().mark();
        return mark.source().equals(ownSource) && RowIds.isUuid(mark.id())
                ? Optional.of(UUID.fromString(mark.id()))
                : Optional.empty();
    }

    /** Whether a mirror has brought an own event back unchanged. */
    private boolean isCopyOfOwn(Arrival arrival, @Nullable Decision known) throws SQLException {
        Optional<UUID> id = ownIdIn(arrival);
        if (id.isEmpty()) {
            return false;
        }
        for (OutboxRow own : earlier.rows(id.get())) {
            if (hasContent(
                    own, arrival, arrival.row().key(), arrival.row().origin().tenantId())) {
                return true;
            }
        }
        return known != null && known.outcome() == InboundOutcome.OWN && isUnchanged(known, arrival);
    }

    private boolean hasContent(OutboxRow stored, Arrival arrival, @Nullable String key, @Nullable String tenant)
            throws SQLException {
        return stored.name().equals(arrival.row().name())
                && Objects.equals(stored.key(), key)
                && Objects.equals(stored.tenant(), tenant)
                && hasPayload(stored, arrival.row());
    }

    /** Another key alone is no reason to store an event again, because the event already has its place under the first. */
    private boolean isCurrent(OutboxRow stored, ReceivedRow row) throws SQLException {
        // Taking over a group can turn history into an event that every subscription has to handle.
        boolean hasLeftHistory = stored.mark().filter(Received::isHistory).isPresent()
                && !row.mark().isHistory();
        return !hasLeftHistory
                && stored.name().equals(row.name())
                && Objects.equals(stored.tenant(), row.origin().tenantId())
                && Objects.equals(stored.roles(), row.origin().userRoles())
                && hasPayload(stored, row);
    }

    /** The stored row may have lost its secrets since it was handled. */
    private boolean hasPayload(OutboxRow stored, ReceivedRow row) throws SQLException {
        Bytes payload = row.payload();
        if (Objects.equals(stored.payloadSha(), payload == null ? null : Bytes.of(Sha256.bytes(payload.array())))) {
            return true;
        }
        if (payload == null) {
            return false;
        }
        Optional<Bytes> scrubbed = table.erasedSecrets(config)
                .ofEvent(row.name())
                .redact(payload, row.isJson() ? "application/json" : null);
        if (stored.payloadSha() == null) {
            return scrubbed.isEmpty();
        }
        return table.payloadsOf(stored.id()).stream()
                .anyMatch(kept -> ContentDigest.areEqual(kept, payload)
                        || ContentDigest.areEqual(kept, scrubbed.orElse(payload)));
    }
}
