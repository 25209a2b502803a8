package io.tailrace.operations.erase;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.deadletter.DeadLetter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The router's lanes in which rows of the target wait. A row leaves its lane only when its turn comes, and until then
 * the router's state has its payload.
 */
record WaitingRows(List<Lane> lanes) {

    private static final int MAX_NAMED_LANES = 3;

    /** @param rows all of them, in order */
    record Lane(LaneKey key, List<Waiting> rows) {}

    /** @param event present for the target's rows, except for one that stops its key: that marker has no tenant */
    record Waiting(String id, boolean stopsKey, Optional<Event> event) {

        boolean isTarget() {
            return event.isPresent();
        }
    }

    /** @param sources empty for all */
    static WaitingRows read(TailraceConfig config, ErasureTarget target, Set<String> sources, Progress progress) {
        progress.begin("reading the router's lanes");
        LaneView<Waiting> view = new LaneView<>(
                StoredValues::changelogKey,
                (lane, _) -> sources.isEmpty() || sources.contains(lane.source()),
                record -> decode(record, target),
                Integer.MAX_VALUE);
        try {
            new CompactedTopicReader(config.kafka(), StoredRowPrefix.changelog(config.namespace()))
                    .scan(_ -> true, TopicScanner.READ_TIMEOUT, record -> {
                        view.apply(record);
                        progress.add(1);
                    });
        } catch (UnknownTopicOrPartitionException noRouterHasRun) {
            return new WaitingRows(List.of());
        }
        return new WaitingRows(view.lanes().entrySet().stream()
                .filter(lane -> lane.getValue().values().stream().anyMatch(Waiting::isTarget))
                .map(lane -> new Lane(lane.getKey(), List.copyOf(lane.getValue().values())))
                .sorted(Comparator.comparing(lane -> lane.key().toString()))
                .toList());
    }

    private static Waiting decode(ConsumerRecord<byte[], byte[]> record, ErasureTarget target) {
        StoredRow row = StoredValues.changelogValue(record, StoredRow::read);
        Headers headers = row.record().headers();
        boolean stopsKey = row.prefix().state() == RowState.STOPPED;
        return new Waiting(
                headers.text(HeaderName.CE_ID).orElse(""),
                stopsKey,
                !stopsKey && target.matches(headers) ? Event.of(headers) : Optional.empty());
    }

    /** Passes on each event of the target, with its source. */
    void forEachEvent(BiConsumer<String, Event> visitor) {
        for (Lane lane : lanes) {
            if (!lane.key().channel().equals(Topics.COMMANDS)) {
                lane.rows()
                        .forEach(row -> row.event()
                                .ifPresent(event -> visitor.accept(lane.key().source(), event)));
            }
        }
    }

    /** Counts the target's events that the router has yet to send to their destinations. */
    long undelivered() {
        return lanes.stream()
                .filter(lane -> lane.key().channel().equals(Topics.EVENTS))
                .flatMap(lane -> lane.rows().stream())
                .filter(Waiting::isTarget)
                .count();
    }

    /** Counts those of them that one of these dead letters of the router keeps back. */
    long blockedBy(List<DeadLetter> letters) {
        Set<String> ids = letters.stream().map(DeadLetter::rowId).collect(Collectors.toSet());
        return lanes.stream()
                .filter(lane -> lane.key().channel().equals(Topics.EVENTS))
                .flatMap(lane -> lane.rows().stream().dropWhile(row -> !(row.stopsKey() && ids.contains(row.id()))))
                .filter(Waiting::isTarget)
                .count();
    }

    /** Names the first lanes, each with the row that is first in it. */
    List<String> describe() {
        List<String> lines = new ArrayList<>();
        for (Lane lane : lanes.subList(0, Math.min(lanes.size(), MAX_NAMED_LANES))) {
            lines.add("The router still holds %s of %s%s. To see what blocks them: %s"
                    .formatted(
                            ErasureReport.count(
                                    lane.rows().stream()
                                            .filter(Waiting::isTarget)
                                            .count(),
                                    "row"),
                            lane.key().channel(),
                            lane.key().type() == LaneKey.LaneType.KEYED
                                    ? " with the key " + SafeText.of(lane.key().key())
                                    : "",
                            ShellText.commandLine(
                                    List.of("trace", lane.rows().getFirst().id()))));
        }
        if (lanes.size() > MAX_NAMED_LANES) {
            lines.add("It also holds rows of %s."
                    .formatted(ErasureReport.count(lanes.size() - MAX_NAMED_LANES, "more key")));
        }
        return lines;
    }
}
