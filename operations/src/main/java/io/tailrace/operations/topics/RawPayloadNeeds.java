package io.tailrace.operations.topics;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterReader;
import io.tailrace.postgres.Sql;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the waiting and dead events that need their raw record, which a move leaves behind. A subscription reads the
 * payload there if its own record omits it. A replay reads it there if
 * the outbox lacks the row. Changes nothing. Single use.
 */
final class RawPayloadNeeds {

    private static final int MAX_LISTED = 20;

    private static final String COUNT_ROWS =
            "SELECT count(*) FROM %s WHERE id = ? AND event_name = ? AND coalesce(ordering_key, '') = ?";

    private final Admin admin;
    private final Inventory inventory;
    private final TailraceConfig config;

    private final Set<String> rows = new TreeSet<>();

    /** @param admin of the old cluster; closed by the caller */
    RawPayloadNeeds(Admin admin, Inventory inventory) {
        this.admin = admin;
        this.inventory = inventory;
        this.config = inventory.config();
    }

    List<String> obstacles() {
        readWaitingRows();
        for (String channel : inventory.channels()) {
            if (!channel.equals(Topics.COMMANDS)
                    && inventory.deadLetterTopics().contains(config.topicNames().deadLetters(channel))) {
                readDeadLetters(channel);
            }
        }
        inventory.subscriptions().forEach(this::readUnread);
        return rows.isEmpty()
                ? List.of()
                : List.of(("Only the old raw topic has the payload of %s: %s. Let waiting events finish, and replay or"
                                + " discard dead ones. With --accept-lost-payloads they move anyway, and may end as dead"
                                + " letters that cannot be replayed")
                        .formatted(
                                Plural.of(rows.size(), "event"),
                                rows.stream().limit(MAX_LISTED).collect(Collectors.joining(", "))));
    }

    private static boolean needsRaw(String channel, Headers headers) {
        return Topics.isSubscriptionName(channel) && isIncomplete(headers);
    }

    /** The value of a secret header may be omitted too. */
    private static boolean isIncomplete(Headers headers) {
        return headers.has(PayloadForm.OMITTED) || headers.entries().stream().anyMatch(entry -> entry.value() == null);
    }

    private static String describe(String channel, Headers headers) {
        return headers.text(HeaderName.CE_ID).orElse("") + " in " + channel;
    }

    /** A row that stops its key never has a payload. Its dead letter stands for it. */
    private void readWaitingRows() {
        String changelog = StoredRowPrefix.changelog(config.namespace());
        if (AdminCalls.describeExisting(admin, List.of(changelog)).isEmpty()) {
            return;
        }
        LaneView<Optional<Headers>> lanes = new LaneView<>(
                StoredValues::changelogKey,
                (lane, _) -> Topics.isSubscriptionName(lane.channel()),
                record -> Optional.of(StoredValues.changelogValue(record, StoredRow::read))
                        .filter(row -> row.prefix().state() != RowState.STOPPED)
                        .map(row -> row.record().headers())
                        .filter(RawPayloadNeeds::isIncomplete),
                Integer.MAX_VALUE);
        new CompactedTopicReader(config.kafka(), changelog).scan(_ -> true, RecordMover.READ_TIMEOUT, lanes::apply);
        lanes.lanes()
                .forEach((lane, waiting) -> waiting.values().stream()
                        .flatMap(Optional::stream)
                        .forEach(headers -> rows.add(describe(lane.channel(), headers))));
    }

    private void readDeadLetters(String channel) {
        List<DeadLetter> letters = new DeadLetterReader(config, channel).listWithoutPayloads(DeadLetterFilter.ALL);
        letters.stream()
                .filter(letter -> needsRaw(channel, letter.headers()))
                .forEach(letter -> rows.add(describe(channel, letter.headers())));
        for (TailraceConfig source : config.eachSource()) {
            List<DeadLetter> omitted = letters.stream()
                    .filter(letter -> letter.source().equals(source.ceSource())
                            && letter.uuid().isPresent())
                    .filter(letter -> letter.needsRestore() && !letter.hasTruncatedHeaders())
                    .toList();
            if (!omitted.isEmpty()) {
                notInOutbox(source.source(), omitted).forEach(letter -> rows.add(describe(channel, letter.headers())));
            }
        }
    }

    /** Of several rows with one id, only the raw topic tells which is meant. */
    private static List<DeadLetter> notInOutbox(SourceConfig source, List<DeadLetter> letters) {
        String query =
                COUNT_ROWS.formatted(source.tables().qualified(source.tables().outbox()));
        return new OperatorDatabase(source).read("reading the outbox", connection -> {
            List<DeadLetter> lacking = new ArrayList<>();
            for (DeadLetter letter : letters) {
                Object[] row = {
                    letter.uuid().orElseThrow(),
                    letter.name(),
                    letter.orderingKey().orElse("")
                };
                if (Sql.one(connection, query, found -> found.getLong(1), row) != 1) {
                    lacking.add(letter);
                }
            }
            return lacking;
        });
    }

    /** Other kinds of record omit the payload because nobody needs it. */
    private void readUnread(String channel) {
        Topics names = config.topicNames();
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            for (Inventory.Reader reader : inventory.readers()) {
                if (reader.topic().equals(names.retry(channel))
                        || reader.topic().equals(names.redelivery(channel))) {
                    List<TopicPartition> partitions = inventory.usedPartitions(reader.topic());
                    Map<TopicPartition, Long> start = GroupProgress.read(admin, reader.group())
                            .only(partitions::contains)
                            .including(partitions)
                            .finishedUpTo();
                    scanner.read(start, scanner.endOffsets(partitions), RecordMover.READ_TIMEOUT, record -> {
                        Headers headers = KafkaHeaders.fromKafka(record.headers());
                        boolean runsEvent = headers.kind()
                                .filter(kind -> kind == RecordKind.REPLAY || kind == RecordKind.REDELIVERY)
                                .isPresent();
                        if (runsEvent && UnreadRecords.isFor(reader, record) && isIncomplete(headers)) {
                            rows.add(describe(channel, headers));
                        }
                    });
                }
            }
        }
    }
}
