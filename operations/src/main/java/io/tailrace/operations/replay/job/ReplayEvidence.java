package io.tailrace.operations.replay.job;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.LaneView.Location;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicFollower;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.lanes.LaneIndex;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.DeadLetterRows;
import io.tailrace.operations.replay.DeadLetterRows.Result;
import io.tailrace.operations.replay.DeadLetterRows.Row;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds out whether each dead letter that a job replayed has succeeded, failed again or still waits. For commands and
 * subscriptions, the table says so. An event was delivered if the router has read its replay, and it is neither waiting
 * nor dead. Not thread-safe.
 */
final class ReplayEvidence {

    enum Finding {
        SUCCEEDED,
        CAME_BACK,
        UNCONFIRMED,
        WAITING
    }

    private final TailraceConfig config;
    private final DeadLetterAdmin admin;
    private final String channel;
    private final String jobId;
    private final TopicFollower changelog;

    /** The packed places of the rows that the job replays. Places repeat across partitions. */
    private final Set<Long> places = new HashSet<>();

    private final LaneView<Boolean> waiting = new LaneView<>(
            StoredValues::changelogKey,
            (lane, place) -> lane.channel().equals(Topics.EVENTS) && places.contains(place.packed()),
            LaneIndex::stopsKey,
            Integer.MAX_VALUE);

    ReplayEvidence(TailraceConfig config, DeadLetterAdmin admin, ReplayJob job) {
        this.config = config;
        this.admin = admin;
        this.channel = job.channel();
        this.jobId = job.id();
        this.changelog =
                new TopicFollower(config.kafka(), StoredRowPrefix.changelog(config.namespace()), Clock.systemUTC());
    }

    /** Names all rows of later checks. Call it before the first check. */
    void expect(List<Row> rows, List<DeadLetter> letters) {
        if (channel.equals(Topics.EVENTS)) {
            Stream.concat(rows.stream().map(Row::place), letters.stream().map(ReplayEvidence::placeOf))
                    .forEach(places::add);
        }
    }

    /** Reads the state with which {@link #check} compares. */
    List<Row> before(List<DeadLetter> letters) {
        Map<String, Result> results = results(
                letters.stream().map(letter -> row(letter, Result.MISSING)).toList());
        return letters.stream()
                .map(letter -> row(letter, results.getOrDefault(letter.letterId(), Result.MISSING)))
                .toList();
    }

    private static Row row(DeadLetter letter, Result result) {
        int laneHash = ReplayStep.laneOf(letter).key().hashCode();
        return new Row(letter.letterId(), letter.source(), laneHash, placeOf(letter), result.failure(), false);
    }

    private static long placeOf(DeadLetter letter) {
        return letter.headers().place(HeaderName.SEQ).map(Place::packed).orElse(0L);
    }

    private Map<String, Result> results(List<Row> rows) {
        return new DeadLetterRows(config, channel).results(rows);
    }

    /** Reads in the order in which a row moves, so that it cannot slip between two reads. */
    Map<Finding, List<Row>> check(List<Row> rows) {
        Function<Row, Finding> progress = channel.equals(Topics.EVENTS) ? inRouter() : inTable(rows);
        // A command keeps its old letter until the router removes it.
        Map<String, List<DeadLetter>> letters = channel.equals(Topics.COMMANDS) ? Map.of() : lettersOf(rows);
        return rows.stream().collect(Collectors.groupingBy(row -> {
            for (DeadLetter letter : letters.getOrDefault(row.rowId(), List.of())) {
                if (letter.letterId().equals(row.letterId()) || isFromJob(letter.headers())) {
                    return row.isReplayed() || isFromJob(letter.headers()) ? Finding.CAME_BACK : Finding.UNCONFIRMED;
                }
            }
            return progress.apply(row);
        }));
    }

    private Map<String, List<DeadLetter>> lettersOf(List<Row> rows) {
        Set<String> ids = rows.stream().map(Row::rowId).collect(Collectors.toSet());
        return admin.listWithoutPayloads(channel, DeadLetterFilter.ofRows(ids)).stream()
                .collect(Collectors.groupingBy(DeadLetter::rowId));
    }

    private boolean isFromJob(Headers headers) {
        return headers.text(HeaderName.REPLAY_ID).filter(jobId::equals).isPresent();
    }

    private Function<Row, Finding> inTable(List<Row> rows) {
        Map<String, Result> results = results(rows);
        // A requeue changes a command at once. An inbox row changes when an executor receives the replay.
        Finding unchanged = channel.equals(Topics.COMMANDS) ? Finding.UNCONFIRMED : Finding.WAITING;
        return row -> {
            Result now = results.getOrDefault(row.letterId(), Result.MISSING);
            boolean hasChanged = now.failure() != row.failure();
            return switch (now.status()) {
                case "COMPLETED" -> hasChanged ? Finding.SUCCEEDED : Finding.UNCONFIRMED;
                case "PENDING" -> hasChanged ? Finding.CAME_BACK : Finding.WAITING;
                case "DEAD" -> hasChanged ? Finding.CAME_BACK : unchanged;
                case "CANCELLED" -> Finding.UNCONFIRMED;
                default -> hasChanged ? Finding.UNCONFIRMED : unchanged;
            };
        };
    }

    private Function<Row, Finding> inRouter() {
        if (hasUnreadReplay()) {
            return _ -> Finding.WAITING;
        }
        changelog.catchUp(TopicScanner.READ_TIMEOUT, waiting::clear, waiting::apply);
        Map<Long, Set<LaneKey>> lanesByPlace = lanesByPlace();
        return row -> {
            boolean isWaiting = lanesByPlace.getOrDefault(row.place(), Set.of()).stream()
                    .filter(lane -> lane.source().equals(row.source()))
                    .map(lane -> lane.type() == LaneKey.LaneType.DESTINATION ? row.rowId() : lane.key())
                    .anyMatch(key -> key.hashCode() == row.laneHash());
            // A discarded event leaves the same traces as a delivered one.
            Finding gone = row.isReplayed() ? Finding.SUCCEEDED : Finding.UNCONFIRMED;
            return isWaiting ? Finding.WAITING : gone;
        };
    }

    private Map<Long, Set<LaneKey>> lanesByPlace() {
        Map<Long, Set<LaneKey>> lanes = new HashMap<>();
        waiting.lanes().forEach((lane, rows) -> {
            for (Location row : rows.keySet()) {
                lanes.computeIfAbsent(row.place().packed(), _ -> new HashSet<>())
                        .add(lane);
            }
        });
        return lanes;
    }

    /** Reads up to the high watermarks, and so waits for the transactions that are open now. True in case of doubt. */
    private boolean hasUnreadReplay() {
        try (Admin kafka = KafkaClients.admin(config.kafka());
                TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            List<TopicPartition> partitions =
                    AdminCalls.listPartitions(kafka, List.of(config.topicNames().retry(channel)));
            Map<TopicPartition, Long> ends = AdminCalls.listOffsets(kafka, partitions, OffsetSpec.latest());
            return GroupProgress.read(kafka, config.namespace().routerApplicationId())
                    .firstUnread(scanner, ends, ScanLimit.total(Duration.ofSeconds(10)), this::isOwnReplay)
                    .isPresent();
        }
    }

    private boolean isOwnReplay(ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        return isFromJob(headers) && headers.kind().equals(Optional.of(RecordKind.REPLAY));
    }
}
