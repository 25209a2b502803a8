package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterReader;
import io.tailrace.operations.replay.DeadLetterTransactions.PlannedWrite;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.NewerCount;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Plans the replay of events or of a subscription's rows. {@link DeadLetterTransactions} commits each row's retry
 * record with its tombstone, so no other state records the progress. One instance per replay. Not thread-safe.
 */
final class EventReplay implements AutoCloseable {

    private static final String SUPERSEDED = "the row failed again and has a newer dead letter: replay that one";

    private static final String CHANGED = "the row changed during the replay, or has unreadable headers";

    private final TailraceConfig config;
    private final DeadLetterReader reader;
    private final OperatorRequest request;
    private final PayloadRestorer restorer;
    private final RecordFetcher topic;
    private final DeadLetterActionRecords records;

    /** How many newer events of the same ordering key were delivered, by {@link DeadLetter#key()}. */
    private Map<String, NewerCount> newer = Map.of();

    EventReplay(TailraceConfig config, DeadLetterReader reader, OperatorRequest request) {
        this.config = config;
        this.reader = reader;
        this.request = request;
        this.restorer = new PayloadRestorer(config);
        this.topic = new RecordFetcher(config.kafka(), config.topicNames().deadLetters(reader.channel()));
        this.records = new DeadLetterActionRecords(config, request);
    }

    ActionReport dryRun(DeadLetterFilter filter, Replay.Conditions conditions) {
        return ActionReport.complete(
                request, read(filter, conditions).stream().map(this::evaluate).toList());
    }

    long payloadBytes(DeadLetter letter) {
        return restorer.replayBytes(letter);
    }

    List<DeadLetter> read(DeadLetterFilter filter, Replay.Conditions conditions) {
        List<DeadLetter> selected;
        if (conditions.countsNewer()) {
            DeadLetterReader.Snapshot letters = reader.snapshot(filter);
            selected = conditions.select(letters.selected());
            newer = new NewerEventCounter(config).count(selected, letters.letterIds());
        } else {
            selected = conditions.select(reader.listWithoutPayloads(filter));
        }
        restorer.lookUp(selected);
        return selected;
    }

    private LetterResult evaluate(DeadLetter letter) {
        LetterResult row = letter.isInvalidRow() ? LetterResult.malformed(letter) : restorer.evaluate(letter);
        return checkOrdering(row, newer.getOrDefault(letter.key(), NewerCount.NONE), request);
    }

    /** The count is unknown for a subscription, because its inbox is not read. */
    static LetterResult checkOrdering(LetterResult row, NewerCount counted, OperatorRequest request) {
        boolean isUnknown =
                row.letter().isFromSubscription() && row.letter().orderingKey().isPresent();
        return row.checkOrdering(isUnknown ? new NewerCount(0, false) : counted, request);
    }

    /** Reads the payloads of one batch. */
    List<PlannedWrite> planBatch(List<DeadLetter> batch) {
        Map<String, DeadLetter> withPayload = reader.fetch(topic, batch);
        return batch.stream()
                .map(summary -> planStep(summary, withPayload.get(summary.letterId())))
                .toList();
    }

    private PlannedWrite planStep(DeadLetter summary, @Nullable DeadLetter withPayload) {
        if (withPayload == null) {
            return new PlannedWrite(new LetterResult(summary, Outcome.PAYLOAD_OMITTED, SUPERSEDED));
        }
        LetterResult row = evaluate(summary);
        if (row.outcome() != Outcome.WOULD_REPLAY) {
            return new PlannedWrite(row);
        }
        return restorer.restore(withPayload.withKey(summary.key()))
                .map(letter -> new PlannedWrite(row.withOutcome(Outcome.REPLAYED), records.replay(letter)))
                .orElseGet(() -> new PlannedWrite(new LetterResult(summary, Outcome.PAYLOAD_OMITTED, CHANGED)));
    }

    @Override
    public void close() {
        try (topic) {
            restorer.close();
        }
    }
}
