package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.progress.BacklogFront;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.KafkaProgress.Group;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Takes the rows that are running out of the executors' backlogs. Kafka's offsets show only that a row is not finished, and
 * the database tells whether a handler has it.
 */
final class RunningRows {

    /** So many rows may wait for a running row of their key. More are a backlog, because that key does not keep up. */
    private static final int MAX_BEHIND = 10;

    private RunningRows() {}

    /** @param holds is asked only for a source whose rows are delayed */
    static KafkaProgress leaveOut(
            TailraceConfig config, KafkaProgress progress, Function<SourceConfig, BacklogBlockers> holds) {
        Map<String, Group> groups = new HashMap<>(progress.groups());
        for (SourceConfig source : config.sources()) {
            for (String channel : KafkaProgress.executorChannels(config)) {
                // Without an executor, a lease has no holder.
                groups.computeIfPresent(
                        config.namespace().executorGroup(channel, source.name()),
                        (_, group) ->
                                group.members() == 0 || group.front().rows().isEmpty()
                                        ? group
                                        : leaveOut(group, holds.apply(source), channel));
            }
        }
        return new KafkaProgress(progress.captureAges(), groups, progress.positions());
    }

    private static Group leaveOut(Group group, BacklogBlockers holds, String channel) {
        Set<UUID> running = holds.running(channel);
        Set<UUID> settled = holds.settled(channel);
        BacklogFront front = group.front();
        LongStream.Builder waitingSince = LongStream.builder();
        front.restSinceMs().ifPresent(waitingSince);
        List<BacklogFront.Row> kept = new ArrayList<>();
        long leftOut = 0;
        int runs = 0;
        for (BacklogFront.Row row : front.rows()) {
            boolean isRunning = running.contains(row.id());
            runs += isRunning ? 1 : 0;
            if (!isRunning && !settled.contains(row.id())) {
                waitingSince.add(row.timestampMs());
                kept.add(row);
            } else if (row.behind() > (isRunning ? MAX_BEHIND : 0)) {
                waitingSince.add(row.behindSinceMs());
                kept.add(row);
                leftOut++;
            } else {
                leftOut += 1 + row.behind();
            }
        }
        if (leftOut == 0) {
            return group;
        }
        // The group's age is that of its first row, by the clock that has read it.
        long firstMs = Math.min(
                front.rows().getFirst().timestampMs(), front.restSinceMs().orElse(Long.MAX_VALUE));
        long nowMs = firstMs + group.oldest().toMillis();
        var since = waitingSince.build().min();
        int keys = Math.max(0, front.keys() - (front.rows().size() - kept.size()));
        return new Group(
                group.members(),
                group.hasOffsets(),
                since.isEmpty() ? 0 : Math.max(1, group.backlog() - leftOut),
                Duration.ofMillis(Math.max(0, nowMs - since.orElse(nowMs))),
                group.arrivals(),
                new BacklogFront(front.offsets(), kept, keys, front.restSinceMs()),
                runs);
    }
}
