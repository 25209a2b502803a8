package io.tailrace.operations.verify;

import static io.tailrace.operations.verify.Facts.BILLING;
import static io.tailrace.operations.verify.Facts.LEGACY;
import static io.tailrace.operations.verify.Facts.RAW_EVENTS;
import static io.tailrace.operations.verify.Facts.SALES;
import static io.tailrace.operations.verify.Facts.SINCE;
import static io.tailrace.operations.verify.Facts.STREAM;
import static io.tailrace.operations.verify.Facts.UNTIL;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollment.Span;
import io.tailrace.operations.verify.VerifyReport.Gap;
import io.tailrace.operations.verify.WindowReader.Coverage;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;

/**
 * One line of a judge's table: the facts, what differs from a healthy installation, and the verdict. In the healthy one this
 * is the last round, every topic was read whole, and each part has passed every record. The subscription {@code billing}
 * takes {@code sales.*}, and began long ago.
 */
final class JudgeCase {

    private static final TailraceConfig CONFIG = ConfigReader.readOrThrow(Map.of(
            "namespace", "shop",
            "kafka", Map.of("bootstrap-servers", "nowhere:9092"),
            "source", Map.of("host", "nowhere", "database", "shop", "user", "tailrace")));

    private static final Gap GAP = new Gap("a gap", true);

    private final String title;
    private final List<Fact> facts;
    private final BiFunction<JudgeCase, JudgingContext, List<Outcome>> judge;

    private final Map<String, Coverage> coverage = new HashMap<>(Map.of(
            RAW_EVENTS,
            Coverage.COMPLETE,
            SALES,
            Coverage.COMPLETE,
            LEGACY,
            Coverage.COMPLETE,
            STREAM,
            Coverage.COMPLETE));
    private final Map<String, Gap> blindSpots = new HashMap<>();
    private final Map<TopicPartition, Long> finished = new HashMap<>(Map.of(new TopicPartition(STREAM, 0), 100L));
    private final Map<String, Long> recordedDestinations = new HashMap<>(Map.of(SALES, 0L, STREAM, 0L));
    private List<RoutesConfig.Rule> rules = List.of();
    private boolean isFirstRound;
    private Optional<Gap> engineGap = Optional.empty();
    private Optional<Instant> horizon = Optional.empty();

    private final Map<String, Span> spans = new HashMap<>(Map.of("sales.*", since(0, false)));
    private boolean isEnrolled = true;
    private Optional<CatchUp> catchUp = Optional.empty();

    private Optional<StoredPayload> payload = Optional.empty();
    private @Nullable HandledRow row;

    JudgeCase(String title, BiFunction<JudgeCase, JudgingContext, List<Outcome>> judge, Facts... facts) {
        this.title = title;
        this.judge = judge;
        this.facts = Stream.of(facts).map(Facts::build).toList();
    }

    List<Fact> facts() {
        return facts;
    }

    Optional<StoredPayload> payload() {
        return payload;
    }

    @Nullable
    HandledRow row() {
        return row;
    }

    JudgeCase inFirstRound() {
        isFirstRound = true;
        return this;
    }

    JudgeCase whileEngineIsBehind() {
        engineGap = Optional.of(GAP);
        return this;
    }

    JudgeCase withUnreadableTopicOf(String channel) {
        blindSpots.put(channel, GAP);
        return this;
    }

    JudgeCase afterRetentionOf(String topic) {
        coverage.put(topic, new Coverage(true, UNTIL, GAP));
        return this;
    }

    JudgeCase withoutTopic(String topic) {
        coverage.remove(topic);
        return this;
    }

    JudgeCase withRawTopicSince(long millis) {
        horizon = Optional.of(Instant.ofEpochMilli(millis));
        return this;
    }

    JudgeCase withoutAudit() {
        rules = List.of(new RoutesConfig.Rule("sales.*", SALES, false));
        return this;
    }

    /** Routers have recorded these topics as destinations, and no others. */
    JudgeCase withRecordedDestinations(String... topics) {
        recordedDestinations.clear();
        Stream.of(topics).forEach(topic -> recordedDestinations.put(topic, 0L));
        return this;
    }

    /** The outbox row has a payload now. See {@link StoredPayload} for the two transactions. */
    JudgeCase withPayload(long rowXid, long columnXid) {
        payload = Optional.of(new StoredPayload(rowXid, columnXid));
        return this;
    }

    JudgeCase withRow(HandledRow state) {
        row = state;
        return this;
    }

    JudgeCase withSubscriptionAt(long offset) {
        finished.put(new TopicPartition(STREAM, 0), offset);
        return this;
    }

    JudgeCase withSubscriptionSince(long millis, SubscriptionConfig.From start) {
        spans.put("sales.*", since(millis, start == SubscriptionConfig.From.EARLIEST));
        return this;
    }

    JudgeCase withPatternSince(String pattern, long millis) {
        spans.put(pattern, since(millis, false));
        return this;
    }

    JudgeCase withUnconfirmedPattern(String pattern) {
        spans.put(pattern, Span.ADDED);
        return this;
    }

    JudgeCase withPatternEndedAt(long millis) {
        spans.replaceAll((_, span) -> span.endedAt(Instant.ofEpochMilli(millis)));
        return this;
    }

    JudgeCase withoutOffsets() {
        finished.clear();
        return this;
    }

    JudgeCase withoutEnrollment() {
        isEnrolled = false;
        return this;
    }

    JudgeCase duringCatchUp() {
        catchUp = Optional.of(new CatchUp(CatchUp.Origin.RAW, List.of("sales.*"), "", List.of(), Optional.empty()));
        return this;
    }

    private static Span since(long millis, boolean fromEarliest) {
        return new Span(Optional.of(Instant.ofEpochMilli(millis)), fromEarliest, Optional.empty());
    }

    /**
     * @param verdicts one for each outcome, such as {@code delivered}, {@code missing: not-captured} or {@code uncounted}
     */
    DynamicTest is(String... verdicts) {
        return DynamicTest.dynamicTest(
                title,
                () -> assertThat(judge.apply(this, context()))
                        .as(title)
                        .map(JudgeCase::describe)
                        .containsExactly(verdicts));
    }

    DynamicTest isNotJudged() {
        return is();
    }

    private static String describe(Outcome outcome) {
        Verdict verdict = outcome.verdict();
        Finding finding = outcome.finding();
        if (verdict == Verdict.MISSING && finding != null) {
            return "missing: " + finding.fault().text();
        }
        return verdict == null ? "uncounted" : verdict.text();
    }

    private JudgingContext context() {
        var destinations = new Destinations(
                CONFIG, VerifyRequest.since(Instant.EPOCH, new RoutesConfig(RoutesConfig.Default.CONTEXT, rules)));
        facts.stream()
                .filter(fact -> fact.channel().equals(Topics.EVENTS) && (fact.isRow() || fact.isRaw()))
                .forEach(destinations::addRoutesOf);
        recordedDestinations.forEach(destinations::addRecorded);
        return new JudgingContext(
                SINCE,
                UNTIL,
                isFirstRound,
                destinations,
                coverage,
                blindSpots,
                Map.of(BILLING, finished),
                Map.of(BILLING, subscriber()),
                engineGap,
                horizon);
    }

    private Subscriber subscriber() {
        List<String> patterns = List.of("sales.*");
        return new Subscriber(
                new SubscriptionConfig(
                        BILLING,
                        patterns,
                        SubscriptionConfig.From.LATEST,
                        1,
                        CONFIG.executor().retry()),
                Optional.of(new Enrollment(BILLING, OnDeadLetter.AUTO, spans, Patterns.NONE, true, catchUp))
                        .filter(_ -> isEnrolled));
    }
}
