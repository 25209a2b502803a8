package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.status.StatusCollector.SourceStatus;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.work.QueueCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The number of dead letters that stop their key.
 *
 * @param isComplete if false, there may be more
 */
public record StoppedKeyCount(long count, boolean isComplete) {

    private static final StoppedKeyCount NONE = new StoppedKeyCount(0, true);
    private static final StoppedKeyCount UNKNOWN = new StoppedKeyCount(0, false);

    /** Takes the keys of events from the router's lanes, and all others from the tables, as the verdict does. */
    static StoppedKeyCount read(
            TailraceConfig config,
            List<SourceStatus> sources,
            Map<String, Reading<DeadLetterSummary>> deadLetters,
            Reading<WaitingKey.Listing> eventKeys) {
        List<String> channels = new ArrayList<>(deadLetters.keySet());
        channels.removeIf(channel -> Reading.of(DeadLetterSummary.NONE).equals(deadLetters.get(channel)));
        StoppedKeyCount sum = channels.remove(Topics.EVENTS)
                ? eventKeys.value().map(StoppedKeyCount::of).orElse(UNKNOWN)
                : NONE;
        for (int i = 0; i < sources.size() && !channels.isEmpty(); i++) {
            SourceConfig source = config.sources().get(i);
            sum = sum.plus(Reading.attempt(sources.get(i).slot().error(), () -> inTables(source, channels))
                    .value()
                    .orElse(UNKNOWN));
        }
        return sum;
    }

    public static StoppedKeyCount of(WaitingKey.Listing listing) {
        return new StoppedKeyCount(
                listing.keys().stream()
                        .filter(key -> key.head().progress().state() == RowState.STOPPED)
                        .count(),
                listing.gaps().isEmpty());
    }

    private static StoppedKeyCount inTables(SourceConfig source, List<String> channels) {
        return new OperatorDatabase(source).read("counting stopped keys", connection -> {
            StoppedKeyCount sum = NONE;
            for (var table : channels.stream()
                    .collect(Collectors.groupingBy(WorkTable::of))
                    .entrySet()) {
                QueueCounts rows = QueueCounts.count(connection, source.tables(), table.getKey(), table.getValue());
                sum = sum.plus(new StoppedKeyCount(rows.stopping(), rows.isComplete()));
            }
            return sum;
        });
    }

    private StoppedKeyCount plus(StoppedKeyCount other) {
        return new StoppedKeyCount(count + other.count, isComplete && other.isComplete);
    }
}
