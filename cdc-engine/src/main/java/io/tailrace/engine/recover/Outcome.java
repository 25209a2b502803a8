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
 * The result of a recovery as a position, a note in the operations topic and a report.
 *
 * @param gapTo where the new slot begins
 * @param epochBefore of the records that the raw topics hold or held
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

    /** The epoch of the records to come: they must sort behind all that a deleted topic held. */
    int epoch() {
        return standing.topicsWereRemade() ? epochBefore + 1 : epochBefore;
    }

    Outcome with(Republisher.Counts counts) {
        return new Outcome(order, slot, standing, gapTo, epochBefore, compared, counts);
    }

    private boolean keepsSlot() {
        return order.way() == Order.Way.ACCEPT_GAP && standing.isResumable();
    }

    /** Where an engine goes on. */
    Position position() {
        if (keepsSlot()) {
            return standing.next().orElseThrow();
        }
        return Position.seed(standing.facts().systemId(), standing.facts().timeline(), slot(), gapTo)
                .inEpoch(epoch())
                .tiedTo(standing.ties());
    }

    /** For the operations topic. The key is its own: nothing is compacted away. */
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
                        "%,d events have no record, but are older than what the raw topic remembers: they were most likely published and then deleted from it by retention. They are left alone; --since takes in those that were written from an instant on"
                                .formatted(both.events().older()));
            }
            if (both.commands().underWay() > 0) {
                notes.add(
                        "%,d pending commands have no record, but an executor has met them: they wait in the retry topic and are left alone"
                                .formatted(both.commands().underWay()));
            }
        }
        if (keepsSlot()) {
            notes.add("the slot is kept: only rows that the publication skipped are left out");
        } else if (order.way() == Order.Way.ACCEPT_GAP) {
            notes.add(
                    "acts on commands (cancel, reschedule, run now, requeue) committed between %s and %s were not heard by the router: the row holds the truth, but a command that was requeued or moved forward has to be told again"
                            .formatted(standing.gapFrom(), Lsn.text(gapTo)));
        }
        if (epoch() != epochBefore) {
            notes.add(
                    "a raw topic was deleted and made again, or nobody can tell: the epoch is %d from now on, it was %d"
                            .formatted(epoch(), epochBefore));
        }
        return List.copyOf(notes);
    }

    /** What was deleted from a table before it was read cannot be published, and cannot be counted. */
    private void gone(Report.Compared both, List<String> notes) {
        Optional<Instant> captured =
                standing.last().map(last -> Instant.ofEpochMilli(last.past().readUpToMs()));
        Optional<Instant> oldest = both.events().oldest();
        if (captured.isPresent()
                && oldest.filter(first -> first.isAfter(captured.get())).isPresent()) {
            notes.add(
                    "the oldest event in the table was written at %s, the last position at %s: rows written in between, if there were any, are no longer in the table and cannot be published"
                            .formatted(oldest.get(), captured.get()));
        }
        if (captured.isEmpty() || oldest.isEmpty()) {
            notes.add("rows that were deleted from the tables before now, if there were any, cannot be published");
        }
    }
}
