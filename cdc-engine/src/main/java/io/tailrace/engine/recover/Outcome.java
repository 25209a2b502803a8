package io.tailrace.engine.recover;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.engine.source.Assessment;
import io.tailrace.engine.source.Lsn;
import io.tailrace.engine.source.Position;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The result of a recovery, from which the new position, the audit record and the operator's report are built.
 *
 * @param gapTo the LSN at which the new slot starts
 * @param epochBefore the raw topics' epoch before the recovery
 */
record Outcome(
        Order order,
        String slot,
        Assessment standing,
        long gapTo,
        int epochBefore,
        Report.@Nullable Compared compared,
        Republisher.Counts published) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * The epoch of new records, which must sort after all records of a deleted topic. It also rises if the position was
     * lost.
     */
    int epoch() {
        return standing.topicsWereRemade() ? epochBefore + 1 : epochBefore;
    }

    Outcome with(Republisher.Counts counts) {
        return new Outcome(order, slot, standing, gapTo, epochBefore, compared, counts);
    }

    private boolean keepsSlot() {
        return order.way() == Order.Way.ACCEPT_GAP && standing.isResumable();
    }

    /** The position at which the engine resumes. */
    Position position() {
        if (keepsSlot()) {
            return standing.next().orElseThrow();
        }
        return Position.seed(standing.facts().systemId(), standing.facts().timeline(), slot(), gapTo)
                .inEpoch(epoch())
                .tiedTo(standing.ties());
    }

    /** Builds the record for the operations topic. Its key is unique, so compaction never removes it. */
    ProducerRecord<byte[], byte[]> note(String topic, Instant now) {
        ObjectNode json = JSON.createObjectNode();
        json.put("act", "engine recover --" + order.way().text());
        json.put("slot", slot());
        json.put("fromLsn", standing.gapFrom());
        json.put("toLsn", Lsn.text(gapTo));
        json.put("at", now.toString());
        json.put("by", order.by());
        json.put("note", order.note());
        standing.refusals().forEach(json.withArray("reasons")::add);
        json.put("publishedEvents", published.events());
        json.put("publishedCommands", published.commands());
        json.put("publishedActs", published.acts());
        json.put("epoch", epoch());
        String key = "engine-recover/%s/%s".formatted(slot(), UUID.randomUUID());
        return new ProducerRecord<>(
                topic, 0, key.getBytes(StandardCharsets.UTF_8), json.toString().getBytes(StandardCharsets.UTF_8));
    }

    Report report() {
        return new Report(
                order,
                slot(),
                standing.refusals(),
                standing.gapFrom(),
                Lsn.text(gapTo),
                Optional.ofNullable(compared),
                published.events(),
                published.commands(),
                published.acts(),
                epochBefore,
                epoch(),
                order.dryRun() ? Optional.empty() : Optional.of(position().text()),
                notes());
    }

    private List<String> notes() {
        List<String> notes = new ArrayList<>();
        Report.Compared both = compared;
        if (both != null) {
            gone(both, notes);
            if (both.events().older() > 0) {
                notes.add(
                        ("%,d events have no record, but are older than the raw topic's retained records. They were probably "
                                        + "published and have expired, so they are skipped. To publish them, set an earlier time with --since")
                                .formatted(both.events().older()));
            }
            if (both.commands().underWay() > 0) {
                notes.add(
                        ("%,d pending commands have no raw record, but have already reached an executor. They wait in the retry "
                                        + "topic and are not published again")
                                .formatted(both.commands().underWay()));
            }
        }
        if (keepsSlot()) {
            notes.add("the slot is kept: only rows that the publication skipped are left out");
        } else if (order.way() == Order.Way.ACCEPT_GAP) {
            notes.add(
                    ("actions on commands (cancel, reschedule, run now, requeue) committed between %s and %s did not reach the"
                                    + " router. The rows are correct, but repeat the action for each command that was requeued or moved to an "
                                    + "earlier time")
                            .formatted(standing.gapFrom(), Lsn.text(gapTo)));
        }
        if (epoch() != epochBefore) {
            notes.add("a raw topic was recreated, or may have been: the epoch is now %d (previously %d)"
                    .formatted(epoch(), epochBefore));
        }
        return List.copyOf(notes);
    }

    /** Warns that rows deleted before they were captured can be neither published nor counted. */
    private void gone(Report.Compared both, List<String> notes) {
        Optional<Instant> captured =
                standing.last().map(last -> Instant.ofEpochMilli(last.past().readUpToMs()));
        Optional<Instant> oldest = both.events().oldest();
        if (captured.isPresent()
                && oldest.filter(first -> first.isAfter(captured.get())).isPresent()) {
            notes.add(
                    ("the oldest event in the table was written at %s, and the last position dates from %s. Any rows written "
                                    + "in between have been deleted and cannot be published")
                            .formatted(oldest.get(), captured.get()));
        }
        if (captured.isEmpty() || oldest.isEmpty()) {
            notes.add("any rows that were already deleted from the tables cannot be published");
        }
    }
}
