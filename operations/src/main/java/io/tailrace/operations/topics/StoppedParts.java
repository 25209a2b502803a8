package io.tailrace.operations.topics;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaTimeouts;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.operations.rename.Renames;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.job.ReplayJob;
import io.tailrace.operations.replay.job.ReplayJobs;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Checks in Kafka that an installation is at rest, so that its records can be moved. Engines are not covered, because
 * they are in no group; their leases exclude them. Changes nothing. Stateless.
 *
 * @param admin closed by the caller
 * @param progress receives a message before each wait
 */
public record StoppedParts(Admin admin, Inventory inventory, Consumer<String> progress) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** The broker removes a member a moment after its session has ended. */
    private static final Duration SESSION_MARGIN = Duration.ofSeconds(5);

    /**
     * Waits until the sessions of killed parts have ended, and then until their transactions have.
     *
     * @throws StartRefused if a part still runs
     */
    public void await() {
        String session = config().kafka().properties().get(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        Duration timeout = session == null ? KafkaTimeouts.SESSION : Duration.ofMillis(Long.parseLong(session.strip()));
        List<String> running = outlast(
                this::runningParts, timeout.plus(SESSION_MARGIN), "waiting for the sessions of stopped parts to end");
        if (!running.isEmpty()) {
            throw new StartRefused(running);
        }
        settledEnds(inventory.partitionCounts().keySet());
    }

    /** Names each group that has members now, with the fix. */
    public List<String> runningParts() {
        List<String> running = new ArrayList<>();
        new TreeMap<>(admin.describeConsumerGroups(inventory.groups()).describedGroups()).forEach((group, found) -> {
            try {
                List<String> hosts = AdminCalls.await(found).members().stream()
                        .map(member -> member.host().replaceFirst("^/", ""))
                        .distinct()
                        .sorted()
                        .toList();
                if (!hosts.isEmpty()) {
                    boolean isRouter = group.equals(config().namespace().routerApplicationId());
                    running.add("%s still runs on %s (group %s). Stop it, also where an application embeds it"
                            .formatted(isRouter ? "A router" : "An executor", String.join(", ", hosts), group));
                }
            } catch (GroupIdNotFoundException neverRan) {
                // It has no members.
            }
        });
        return running;
    }

    /**
     * Returns the end of each partition of the topics, once no transaction is open before it.
     *
     * @throws StartRefused if a transaction does not end
     */
    public Map<TopicPartition, Long> settledEnds(Collection<String> topics) {
        List<TopicPartition> partitions = AdminCalls.listPartitions(admin, topics);
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
        Supplier<List<String>> unsettled = () ->
                AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED)
                        .entrySet()
                        .stream()
                        .filter(stable -> stable.getValue() < ends.getOrDefault(stable.getKey(), 0L))
                        .map(stable -> stable.getKey().toString())
                        .sorted()
                        .toList();
        List<String> open = outlast(unsettled, RecordMover.READ_TIMEOUT, "waiting for an open transaction to end");
        if (!open.isEmpty()) {
            throw new StartRefused("A transaction stays open in %s. See 'Hanging transactions' in docs/run/outages.md"
                    .formatted(open));
        }
        return ends;
    }

    /** Returns what the parts or an operator must finish first, each with its fix. Call {@link #await} before. */
    public List<String> unfinishedWork() {
        return Stream.of(
                        unreadRawRecords().stream(),
                        unknownSlots().stream(),
                        losses(),
                        runningReplays(),
                        Renames.read(config()).unfinished())
                .flatMap(each -> each)
                .toList();
    }

    private Optional<String> unreadRawRecords() {
        List<TopicPartition> raw = inventory.rawTopics().stream()
                .flatMap(topic -> inventory.usedPartitions(topic).stream())
                .toList();
        try (TopicScanner scanner = new TopicScanner(config().kafka(), Map.of())) {
            return GroupProgress.read(admin, config().namespace().routerApplicationId())
                    .firstUnread(scanner, scanner.endOffsets(raw), ScanLimit.idle(RecordMover.READ_TIMEOUT), _ -> true)
                    .map(unread -> ("The routers have not read %s from offset %d on. Keep the engines stopped, run a"
                                    + " router until 'tailrace status' shows no lag for it, and stop it again")
                            .formatted(unread.partition(), unread.offset()));
        }
    }

    /** Names each source that has a position, but is missing in the configuration. Its records would be left behind. */
    public List<String> unknownSlots() {
        Set<String> configured =
                config().eachSource().stream().map(TailraceConfig::slot).collect(Collectors.toSet());
        String positions = config().topicNames().positions();
        if (AdminCalls.describeExisting(admin, List.of(positions)).isEmpty()) {
            return List.of(); // No engine has run, which the guard of its position reports.
        }
        return new CompactedTopicReader(config().kafka(), positions)
                .read(RecordMover.READ_TIMEOUT, live -> Optional.of(live.key().utf8())).values().stream()
                        .filter(slot -> !configured.contains(slot))
                        .map(slot -> ("The namespace also has a source with slot %1$s. Use a configuration with all"
                                        + " sources. If that source is gone for good, write a tombstone with the key"
                                        + " %1$s to partition 0 of %2$s")
                                .formatted(slot, positions))
                        .toList();
    }

    /** A part records a loss only when it meets the new topic. */
    private Stream<String> losses() {
        Map<String, TopicGeneration> stored = TopicGeneration.stored(new OperationsTopic(config()));
        Stream<String> unnoticed = AdminCalls.describeExisting(admin, stored.keySet()).values().stream()
                .filter(topic -> Stream.ofNullable(stored.get(topic.name()))
                        .noneMatch(
                                known -> known.topicId().equals(topic.topicId().toString())))
                .map(TopicDescription::name);
        return Stream.concat(
                        unnoticed,
                        new TopicLosses(config())
                                .open(config().channels()).stream().map(TopicLosses.Loss::topic))
                .distinct()
                .sorted()
                .map(
                        "Topic %s was deleted, and its rows were not sent again. Start the parts, and run: tailrace reconcile"
                                ::formatted);
    }

    private Stream<String> runningReplays() {
        try (ReplayJobs jobs = new ReplayJobs(config(), new DeadLetterAdmin(config()), Clock.systemUTC())) {
            return jobs.list().stream()
                    .filter(job -> job.state() == ReplayJob.State.RUNNING)
                    .map(job -> "Replay %1$s is running. Wait for it, or run: tailrace dlq replays --stop %1$s"
                            .formatted(job.id()));
        }
    }

    /** Returns the problems that are left when the time is up. */
    private List<String> outlast(Supplier<List<String>> problems, Duration timeout, String message) {
        Deadline deadline = Deadline.after(timeout);
        List<String> left = problems.get();
        if (!left.isEmpty()) {
            progress.accept("%s, for up to %d s".formatted(message, timeout.toSeconds()));
        }
        while (!left.isEmpty() && !deadline.isExpired()) {
            if (!new StopSignal().sleep(POLL_INTERVAL)) {
                throw new InterruptException("interrupted while " + message);
            }
            left = problems.get();
        }
        return left;
    }

    private TailraceConfig config() {
        return inventory.config();
    }
}
