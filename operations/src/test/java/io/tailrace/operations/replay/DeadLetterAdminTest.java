package io.tailrace.operations.replay;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterCatalog;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterGroups;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class DeadLetterAdminTest {

    private static final OperatorRequest REQUEST = new OperatorRequest("replay-1", "somebody", false);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Stack stack;
    private TailraceConfig config;
    private DeadLetterFixture dlq;
    private DeadLetterAdmin deadLetters;

    @BeforeEach
    void topics(Stack stack) {
        this.stack = stack;
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "nowhere");
        dlq = new DeadLetterFixture(config);
        deadLetters = new DeadLetterAdmin(config);
    }

    @Test
    void filterRequiresAllCriteriaToMatch() {
        dlq.addEvents(20, 4);
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL)).hasSize(20);
        assertThat(ids(select(Set.of("row-3", "row-7", "row-9"), "no-route", "sales.*", "key-3", 10)))
                .containsExactly("row-3", "row-7");
        assertThat(ids(select(Set.of(), "no-route", "sales.order-placed", "key-1", 2)))
                .containsExactly("row-1", "row-5");
        assertThat(select(Set.of(), "malformed", "sales.*", "key-1", 2)).isEmpty();
        assertThat(select(Set.of(), "no-route", "sale.*", "key-1", 2)).isEmpty();
        assertThat(deadLetters.find(Topics.EVENTS, "row-3")).get().satisfies(letter -> {
            assertThat(letter.reason()).isEqualTo("no-route");
            assertThat(letter.orderingKey()).contains("key-3");
            assertThat(letter.attempts()).isEqualTo(2);
        });
        assertThat(deadLetters.find(Topics.EVENTS, "row-99")).isEmpty();
    }

    @Test
    void wildcardMatchesAnyTextOfAName() {
        dlq.addEvents(1, 1);
        assertThat(List.of("sales.order-*", "*-placed", "s*order*d", "*", "order*", "s*x*d", "*placed*placed"))
                .filteredOn(
                        name -> !select(Set.of(), "no-route", name, "key-0", 1).isEmpty())
                .containsExactly("sales.order-*", "*-placed", "s*order*d", "*");
    }

    @Test
    void concurrentCallsShareAnIndexThatFollowsTheTopic() {
        dlq.addEvents(3, 1);
        DeadLetter first = deadLetters
                .listWithoutPayloads(Topics.EVENTS, DeadLetterFilter.ALL)
                .get(0);
        dlq.addEvent(3, "k");
        dlq.write(List.of(new ProducerRecord<>(
                config.topicNames().deadLetters(Topics.EVENTS),
                Bytes.utf8("row-1").array(),
                null)));

        assertThat(IntStream.range(0, 4)
                        .parallel()
                        .mapToObj(_ -> deadLetters.listWithoutPayloads(Topics.EVENTS, DeadLetterFilter.ALL)))
                .allSatisfy(letters -> {
                    assertThat(ids(letters)).containsExactly("row-0", "row-2", "row-3");
                    assertThat(letters.get(0)).as("not read again").isSameAs(first);
                });
    }

    @Test
    void topicIsReadAtEachCallIfItsIndexDoesNotFit() {
        dlq.addEvents(10, 1);
        dlq.addMalformed(Topics.EVENTS, "unreadable", "capture");
        DeadLetterAdmin small = new DeadLetterAdmin(config, 3_000);

        List<DeadLetterGroups.Group> groups = small.groups(Topics.EVENTS, DeadLetterFilter.ALL);

        assertThat(groups).extracting(DeadLetterGroups.Group::count).containsExactly(10, 1);
        assertThat(small.groups(Topics.EVENTS, DeadLetterFilter.ALL).get(0).latest())
                .isEqualTo(groups.get(0).latest())
                .isNotSameAs(groups.get(0).latest());
        assertThatThrownBy(() -> small.catalog(Topics.EVENTS)).hasMessageContaining("do not fit in memory");
    }

    @Test
    void groupsAreTheSameWithoutAnIndex() {
        dlq.addEvents(10, 1);
        dlq.addMalformed(Topics.EVENTS, "unreadable", "capture");
        dlq.addEvent(9, "key-0");
        String topic = config.topicNames().deadLetters(Topics.EVENTS);
        dlq.write(List.of(new ProducerRecord<>(topic, Bytes.utf8("row-3").array(), null)));
        DeadLetterAdmin small = new DeadLetterAdmin(config, 3_000);

        for (DeadLetterFilter filter : List.of(
                DeadLetterFilter.ALL,
                DeadLetterFilter.ALL.withLimit(4),
                DeadLetterFilter.ofRows(Set.of("row-2", "row-3", "unreadable")))) {
            assertThat(small.groups(Topics.EVENTS, filter))
                    .isNotEmpty()
                    .extracting(Group::count, Group::first, Group::last, Group::tenants)
                    .containsExactlyInAnyOrderElementsOf(deadLetters.groups(Topics.EVENTS, filter).stream()
                            .map(group -> tuple(group.count(), group.first(), group.last(), group.tenants()))
                            .toList());
        }
    }

    @Test
    void lastPositionStandsForAGroupWhoseLettersFailedAtOneTime() {
        dlq.addFailedAtOnce(IntStream.range(0, 40).mapToObj(n -> "row-" + n).toList());
        DeadLetter last = deadLetters.listWithoutPayloads(Topics.EVENTS, DeadLetterFilter.ALL).stream()
                .max(Comparator.comparingInt(DeadLetter::partition).thenComparingLong(DeadLetter::offset))
                .orElseThrow();

        assertThat(new DeadLetterAdmin(config, 3_000).groups(Topics.EVENTS, DeadLetterFilter.ALL))
                .extracting(Group::count, group -> group.latest().rowId())
                .containsExactly(tuple(40, last.rowId()));
    }

    @Test
    void catalogAndItsResultsAreReusedUntilALetterArrives() {
        dlq.addEvents(3, 1);
        DeadLetterCatalog first = deadLetters.catalog(Topics.EVENTS);
        DeadLetterFilter two = DeadLetterFilter.ALL.withLimit(2);
        assertThat(deadLetters.catalog(Topics.EVENTS)).isSameAs(first);
        assertThat(first.list(two)).hasSize(2).isSameAs(first.list(two));
        assertThat(first.groups(two)).isSameAs(first.groups(two));

        dlq.addMalformed(Topics.EVENTS, "unreadable", "capture");
        assertThat(deadLetters.catalog(Topics.EVENTS).list(DeadLetterFilter.ALL))
                .hasSize(4);
    }

    @Test
    void pagesOmitPayloadsAndCursorSurvivesRemovedLetter() {
        dlq.addEvents(7, 2);
        List<String> inOrder = ids(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL));
        DeadLetterAdmin.Page first = deadLetters.page(Topics.EVENTS, DeadLetterFilter.ALL, Optional.empty(), 3);
        assertThat(first.letters()).hasSize(3).allSatisfy(summary -> {
            assertThat(summary.value().length()).isZero();
            assertThat(summary.payloadBytes()).isEqualTo("{\"n\":1}".length());
        });
        List<String> seen = new java.util.ArrayList<>(idsOf(first));
        deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of(seen.get(2))), REQUEST);
        DeadLetterAdmin.Page second = deadLetters.page(Topics.EVENTS, DeadLetterFilter.ALL, first.next(), 3);
        seen.addAll(idsOf(second));
        DeadLetterAdmin.Page last = deadLetters.page(Topics.EVENTS, DeadLetterFilter.ALL, second.next(), 3);
        seen.addAll(idsOf(last));
        assertThat(last.next()).isEmpty();
        assertThat(seen).isEqualTo(inOrder);
        assertThatThrownBy(() -> deadLetters.page(Topics.EVENTS, DeadLetterFilter.ALL, Optional.of("foreign"), 3))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void retryAfterAbortedBatchKeepsTheLimit() {
        dlq.addEvents(4, 1);
        DeadLetterActionRecords records = new DeadLetterActionRecords(config, REQUEST);
        AtomicInteger batches = new AtomicInteger();

        Replay.ActionReport report = new DeadLetterTransactions(config, Topics.EVENTS, REQUEST, 1, _ -> 0)
                .run(() -> deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL.withLimit(2)), batch -> {
                    if (batches.incrementAndGet() == 2) {
                        throw new InvalidTxnStateException("aborted");
                    }
                    DeadLetter letter = batch.get(0);
                    return List.of(new DeadLetterTransactions.PlannedWrite(
                            new Replay.LetterResult(letter, Replay.Outcome.REPLAYED), records.replay(letter)));
                });

        assertThat(report.rows()).extracting(row -> row.letter().rowId()).containsExactly("row-0", "row-1");
    }

    private static List<String> idsOf(DeadLetterAdmin.Page page) {
        return page.letters().stream().map(summary -> summary.rowId()).toList();
    }

    @Test
    void replayWritesEachRowOnceInKeyOrderAndRemovesLetters() {
        dlq.addEvents(100, 1);
        ActionReport report =
                deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST, 7, Replay.Conditions.NONE);
        assertThat(report.count(Outcome.REPLAYED)).isEqualTo(100);
        assertThat(report.completion()).isEqualTo(Completion.COMPLETE);
        assertThat(retried().stream().map(record -> TopicReader.text(record.value())))
                .containsExactlyElementsOf(IntStream.range(0, 100)
                        .mapToObj(n -> "{\"n\":" + n + "}")
                        .toList());
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL)).isEmpty();
    }

    @Test
    void replayKeepsErrorHeadersAndResetsAttempts() {
        dlq.add(Topics.EVENTS, "row-1", null, "null", "");
        deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        ConsumerRecord<byte[], byte[]> replay = retried().get(0);
        assertThat(TopicReader.text(replay.key())).isEqualTo("row-1");
        assertThat(replay.value()).isNull();
        assertThat(TopicReader.headers(replay))
                .containsEntry("tailrace-kind", "replay")
                .containsEntry("tailrace-attempt", "0")
                .containsEntry("tailrace-reason", "no-route")
                .containsEntry("tailrace-error-message", "no route takes it")
                .containsEntry("tailrace-first-failed-at", "1700000000000")
                .containsEntry("tailrace-seq", "1:0")
                .containsEntry("tailrace-replay-id", "replay-1")
                .containsEntry("tailrace-replay-count", "1")
                .containsEntry("tailrace-replay-by", "somebody")
                .containsEntry("colour", "blue")
                .doesNotContainKey("tailrace-error-stack");
    }

    @Test
    void replayKeepsLetterWhosePayloadIsUnavailable() {
        dlq.add(Topics.EVENTS, "row-1", "k", "omitted", "");
        ActionReport report = deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(report.count(Outcome.PAYLOAD_OMITTED)).isEqualTo(1);
        assertThat(retried()).isEmpty();
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL)).hasSize(1);
    }

    @Test
    void replayRefusesRowMalformedAtCapture() {
        dlq.addMalformed(Topics.EVENTS, "row-1", "capture");
        dlq.addMalformed(Topics.EVENTS, "row-2", "decide");
        ActionReport dry =
                deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, new OperatorRequest("dry", "somebody", true));
        assertThat(dry.rows())
                .extracting(Replay.LetterResult::text)
                .containsExactlyInAnyOrder("malformed: insert a corrected row", "would-replay");
        ActionReport report = deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(report.rows())
                .extracting(Replay.LetterResult::text)
                .containsExactlyInAnyOrder("malformed: insert a corrected row", "replayed");
        assertThat(report.isDone()).isFalse();
        assertThat(retried()).hasSize(1);
        assertThat(ids(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL))).containsExactly("row-1");
    }

    @Test
    void discardRemovesLetterAndWritesAuditRecord() {
        dlq.addEvents(3, 1);
        OperatorRequest dry = new OperatorRequest("dry", "somebody", true);
        assertThat(deadLetters
                        .discard(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of("row-1")), dry)
                        .rows())
                .extracting(Replay.LetterResult::text)
                .containsExactly("would-clear: discarded");
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL)).hasSize(3);
        assertThat(stack.reader().uncommitted().read(config.topicNames().operations()))
                .isEmpty();
        assertThat(deadLetters
                        .discard(
                                Topics.EVENTS,
                                DeadLetterFilter.ofRows(Set.of("row-1", "row-9")),
                                REQUEST.because("inserted anew"))
                        .rows())
                .extracting(Replay.LetterResult::text)
                .containsExactly("cleared: discarded");
        assertThat(ids(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL))).containsExactly("row-0", "row-2");
        assertThat(retried()).singleElement().satisfies(control -> {
            assertThat(TopicReader.text(control.key())).isEqualTo("key-0");
            assertThat(TopicReader.headers(control))
                    .as("the router is asked to unblock the key")
                    .containsEntry("tailrace-kind", "control")
                    .containsEntry("tailrace-control", "discard")
                    .containsEntry("tailrace-turn", "0")
                    .containsEntry("tailrace-seq", "1:1")
                    .containsEntry("ce_id", "row-1");
        });
        assertThat(stack.reader().read(config.topicNames().operations()))
                .extracting(record -> TopicReader.text(record.value()))
                .containsExactly(
                        "cleared (discarded): of=events row=row-1 reason=no-route by=somebody why=inserted anew");
    }

    @Test
    void dryRunWritesNothing() throws Exception {
        dlq.addEvents(10, 2);
        OperatorRequest dry = new OperatorRequest("dry", "somebody", true);
        assertThat(deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, dry).count(Outcome.WOULD_REPLAY))
                .isEqualTo(10);
        assertThat(stack.reader().uncommitted().read(config.topicNames().retry(Topics.EVENTS)))
                .isEmpty();
        assertThat(stack.reader().uncommitted().read(config.topicNames().deadLetters(Topics.EVENTS)))
                .hasSize(10);
        try (var admin = stack.admin()) {
            assertThat(admin.listTransactions().all().get())
                    .noneMatch(listing -> listing.transactionalId()
                            .startsWith(config.namespace().value()));
        }
    }

    @Test
    @Tag("long")
    void replayRepeatedAfterKillDeliversEachRowOnce() {
        dlq.addEvents(1000, 10);
        try (ChildJvm operator = ChildJvm.of(ReplayProcess.class)
                .arguments(stack.namespace(), stack.bootstrapServers(), "3")
                .start()) {
            stack.reader().awaitCount(60, TIMEOUT, config.topicNames().retry(Topics.EVENTS));
            operator.kill();
            assertThat(operator.output()).doesNotContain("done");
        }
        ActionReport second = deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(second.count(Outcome.REPLAYED)).isBetween(1L, 940L);
        assertEachRowOnceInOrder(1000);
    }

    @Test
    @Tag("long")
    void secondOperatorFencesFirstWithoutDuplicates() {
        dlq.addEvents(1000, 10);
        CompletableFuture<ActionReport> first = CompletableFuture.supplyAsync(
                () -> deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST, 3, Replay.Conditions.NONE));
        stack.reader().awaitCount(60, TIMEOUT, config.topicNames().retry(Topics.EVENTS));
        OperatorRequest other = new OperatorRequest("replay-2", "another", false);
        ActionReport second =
                deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, other, 50, Replay.Conditions.NONE);
        ActionReport fenced = first.join();
        assertThat(second.completion()).isEqualTo(Completion.COMPLETE);
        assertThat(fenced.completion()).isEqualTo(Completion.FENCED);
        assertThat(fenced.remaining()).isPositive();
        assertThat(fenced.rows().size() + fenced.remaining()).isEqualTo(1000);
        assertEachRowOnceInOrder(1000);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
    @Test
    void abortsOpenTransactionOfStalledOperatorBeforeReading() {
        dlq.addEvents(10, 2);
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("transactional.id", config.namespace().replayTransactionalId(Topics.EVENTS));
        try (KafkaProducer<byte[], byte[]> stopped = new KafkaProducer<>(settings)) {
            stopped.initTransactions();
            stopped.beginTransaction();
            for (DeadLetter letter : deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL)) {
                new DeadLetterActionRecords(config, REQUEST).replay(letter).forEach(stopped::send);
            }
            stopped.flush();
            assertThat(deadLetters
                            .replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST)
                            .count(Outcome.REPLAYED))
                    .isEqualTo(10);
            assertThatThrownBy(stopped::commitTransaction).isInstanceOf(ProducerFencedException.class);
        }
        assertEachRowOnceInOrder(10);
    }

    private void assertEachRowOnceInOrder(int count) {
        // A commit returns before its markers reach every partition, and consumers wait for the markers.
        stack.reader().awaitCount(count, TIMEOUT, config.topicNames().retry(Topics.EVENTS));
        List<ConsumerRecord<byte[], byte[]>> retried = retried();
        assertThat(retried.stream().map(record -> TopicReader.header(record, "ce_id")))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, count).mapToObj(n -> "row-" + n).toList());
        retried.stream()
                .collect(groupingBy(
                        record -> String.valueOf(TopicReader.text(record.key())),
                        mapping(record -> number(record), toList())))
                .forEach((key, numbers) -> assertThat(numbers).as(key).isSorted());
        assertThat(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL)).isEmpty();
    }

    private static int number(ConsumerRecord<byte[], byte[]> record) {
        return Integer.parseInt(
                String.valueOf(TopicReader.header(record, "ce_id")).substring(4));
    }

    private List<ConsumerRecord<byte[], byte[]>> retried() {
        return stack.reader().read(config.topicNames().retry(Topics.EVENTS));
    }

    private List<DeadLetter> select(Set<String> rows, String reason, String name, String key, int limit) {
        return deadLetters.list(
                Topics.EVENTS,
                new DeadLetterFilter(rows, Optional.of(reason), Optional.of(name), Optional.of(key), limit));
    }

    private static List<String> ids(List<DeadLetter> letters) {
        return letters.stream().map(DeadLetter::rowId).toList();
    }
}
