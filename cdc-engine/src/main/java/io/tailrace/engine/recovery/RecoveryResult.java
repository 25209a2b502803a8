package io.tailrace.engine.recovery;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.Plural;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightResult;
import io.tailrace.postgres.format.Lsn;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The internal result of {@code engine recover}, from which the new WAL position, the audit record and the operator's
 * report are built.
 *
 * @param gapTo the LSN at which the gap ends
 * @param epochBefore the raw topics' epoch before the recovery
 * @param keptAt where the engine resumes in a slot that was left unchanged; null if the slot was moved
 * @param warnings notes collected during the recovery
 */
record RecoveryResult(
        RecoveryRequest request,
        String slot,
        PreflightResult preflight,
        long gapTo,
        int epochBefore,
        RecoveryReport.@Nullable ComparisonSummary compared,
        MissingRowPublisher.PublishedCounts published,
        @Nullable WalPosition keptAt,
        List<String> warnings) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * The epoch of new records, which must sort after all records of a deleted topic. It also rises if the position was
     * lost.
     */
    int epoch() {
        return preflight.topicsMayBeRecreated() ? epochBefore + 1 : epochBefore;
    }

    RecoveryResult withPublished(MissingRowPublisher.PublishedCounts counts) {
        return new RecoveryResult(request, slot, preflight, gapTo, epochBefore, compared, counts, keptAt, warnings);
    }

    RecoveryResult withSlotKept(WalPosition position) {
        return new RecoveryResult(
                request, slot, preflight, gapTo, epochBefore, compared, published, position, warnings);
    }

    private boolean keepsPosition() {
        return keptAt != null && preflight.isResumable();
    }

    /** The position at which the engine resumes. */
    WalPosition position() {
        if (keptAt != null) {
            return keptAt;
        }
        return WalPosition.initial(
                        preflight.facts().systemId(), preflight.facts().timeline(), slot(), gapTo)
                .withEpoch(epoch())
                .withResourceIds(preflight.resourceIds());
    }

    /** Builds the record for the operations topic. Its key is unique, so compaction never removes it. */
    ProducerRecord<byte[], byte[]> auditRecord(String topic, Instant now) {
        ObjectNode json = JSON.createObjectNode();
        json.put("act", "engine recover --" + request.mode().text());
        json.put("slot", slot());
        json.put("fromLsn", preflight.gapFrom());
        json.put("toLsn", Lsn.format(gapTo));
        json.put("at", now.toString());
        json.put("by", request.operator());
        json.put("note", request.note());
        preflight.refusals().forEach(json.withArray("reasons")::add);
        json.put("publishedEvents", published.events());
        json.put("withheldEvents", compared == null ? 0 : compared.withheld().count());
        json.put("publishedCommands", published.commands());
        json.put("publishedActs", published.actions());
        json.put("epoch", epoch());
        String key = OperationsKey.RECOVERY.prefix(slot()) + UUID.randomUUID();
        return new ProducerRecord<>(
                topic, 0, key.getBytes(StandardCharsets.UTF_8), json.toString().getBytes(StandardCharsets.UTF_8));
    }

    RecoveryReport report() {
        return new RecoveryReport(
                request,
                slot(),
                preflight.refusals(),
                preflight.gapFrom(),
                Lsn.format(gapTo),
                Optional.ofNullable(compared),
                published.events(),
                published.commands(),
                published.actions(),
                epochBefore,
                epoch(),
                request.dryRun() ? Optional.empty() : Optional.of(position().toJson()),
                notes());
    }

    private List<String> notes() {
        List<String> notes = new ArrayList<>(warnings);
        preflight.failoverWarning().ifPresent(notes::add);
        if (preflight.lastPosition().isEmpty() && preflight.topicsMayBeRecreated()) {
            notes.add("if Kafka has lost its dead letters too, start the parts and run: tailrace reconcile");
        }
        RecoveryReport.ComparisonSummary comparison = compared;
        if (comparison != null) {
            addDeletedRowNotes(comparison, notes);
            if (comparison.events().older() > 0) {
                notes.add(
                        ("skipped: %s without a record, older than the raw topic's retained records. Such events were probably "
                                        + "published and have expired%s. An earlier --since publishes them, and repeats those that were published")
                                .formatted(
                                        Plural.of(comparison.events().older(), "event"),
                                        preflight.topicsMayBeRecreated()
                                                ? ". Any that were dead or waiting in lost topics are not restored"
                                                : ""));
            }
            if (comparison.commands().inProgress() > 0) {
                notes.add(
                        ("an executor has already received %s without a raw record. Such commands keep their order within their keys, "
                                        + "and the router is notified of them")
                                .formatted(Plural.of(comparison.commands().inProgress(), "pending command")));
            }
        }
        if (keptAt != null && !keepsPosition()) {
            notes.add(
                    "the slot is kept for its WAL-only events of emit(): the engine resumes after the last row in the raw topics. Rows after %s are published twice only if their records were deleted"
                            .formatted(Lsn.format(gapTo)));
        }
        if (keepsPosition() && position().history().unreadableUpTo() != WalPosition.UNKNOWN_LSN) {
            notes.add(
                    "the slot is kept: rows up to %s that cannot be read whole are left out. Once the engine has caught up, --from-table can publish them"
                            .formatted(Lsn.format(gapTo)));
        } else if (keepsPosition()) {
            notes.add("the slot is kept: only rows that the publication skipped are left out");
        } else if (request.mode() == RecoveryRequest.RecoveryMode.ACCEPT_GAP) {
            notes.add(
                    ("actions on commands (cancel, reschedule, run now, requeue) committed between %s and %s did not reach the"
                                    + " router. The rows are correct, but repeat the action for each command that was requeued or moved to an "
                                    + "earlier time")
                            .formatted(preflight.gapFrom(), Lsn.format(gapTo)));
        }
        if (epoch() != epochBefore) {
            notes.add(
                    "a raw topic was recreated, or may have been: the epoch is now %d (previously %d), so that new rows sort after old ones"
                            .formatted(epoch(), epochBefore));
        }
        return List.copyOf(notes);
    }

    /** Warns that rows deleted before they were captured can be neither published nor counted. */
    private void addDeletedRowNotes(RecoveryReport.ComparisonSummary comparison, List<String> notes) {
        Optional<Instant> capturedUpTo = preflight
                .lastPosition()
                .map(last -> Instant.ofEpochMilli(last.history().readUpToMs()));
        Optional<Instant> oldest = comparison.events().oldest();
        if (capturedUpTo.isPresent()
                && oldest.filter(first -> first.isAfter(capturedUpTo.get())).isPresent()) {
            notes.add(
                    ("the oldest event in the table was written at %s, and the last position dates from %s. Any rows written "
                                    + "in between have been deleted and cannot be published")
                            .formatted(oldest.get(), capturedUpTo.get()));
        }
        if (capturedUpTo.isEmpty() || oldest.isEmpty()) {
            notes.add("any rows that were already deleted from the tables cannot be published");
        }
    }
}
