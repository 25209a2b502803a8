package io.tailrace.operations.verify;

import static io.tailrace.contract.config.SubscriptionConfig.From.EARLIEST;
import static io.tailrace.contract.config.SubscriptionConfig.From.LATEST;
import static io.tailrace.contract.name.Topics.COMMANDS;
import static io.tailrace.operations.verify.Facts.BEFORE_WINDOW;
import static io.tailrace.operations.verify.Facts.BILLING;
import static io.tailrace.operations.verify.Facts.IN_WINDOW;
import static io.tailrace.operations.verify.Facts.OFFSET;
import static io.tailrace.operations.verify.Facts.RAW_COMMANDS;
import static io.tailrace.operations.verify.Facts.RAW_EVENTS;
import static io.tailrace.operations.verify.Facts.SALES;
import static io.tailrace.operations.verify.Facts.SINCE;
import static io.tailrace.operations.verify.Facts.STREAM;
import static io.tailrace.operations.verify.Facts.UNTIL;
import static io.tailrace.operations.verify.Facts.addressed;
import static io.tailrace.operations.verify.Facts.audit;
import static io.tailrace.operations.verify.Facts.copy;
import static io.tailrace.operations.verify.Facts.deadLetter;
import static io.tailrace.operations.verify.Facts.discard;
import static io.tailrace.operations.verify.Facts.ofTable;
import static io.tailrace.operations.verify.Facts.raw;
import static io.tailrace.operations.verify.Facts.record;
import static io.tailrace.operations.verify.Facts.row;
import static io.tailrace.operations.verify.Facts.stored;
import static io.tailrace.operations.verify.Facts.tombstone;
import static io.tailrace.operations.verify.Facts.unread;

import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.verify.Fact.Kind;
import io.tailrace.operations.verify.HandledRow.Wait;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * The specification of the verdicts on commands, and on events in a subscription. {@link JudgeCase} describes the installation
 * that a case starts from. A case without {@code withRow} has no row in its table when the round ends.
 */
class HandlerJudgeTest {

    private static final HandledRow PENDING = pending(Wait.NONE);
    private static final HandledRow COMPLETED = new HandledRow("COMPLETED", 1, true, false, Wait.NONE, "", null);
    private static final HandledRow CANCELLED = new HandledRow("CANCELLED", 1, true, false, Wait.NONE, "", null);
    private static final HandledRow DEAD = new HandledRow("DEAD", 1, true, true, Wait.NONE, "", null);
    private static final HandledRow DEAD_UNANNOUNCED = new HandledRow("DEAD", 1, true, false, Wait.NONE, "", null);

    // spotless:off

    @TestFactory
    List<DynamicTest> finishedCommands() {
        return List.of(
            command("completed at the first reading, and purged since", ofTable(Kind.COMPLETED_ROW)).is("delivered"),
            command("completed during the round", row()).withRow(COMPLETED).is("delivered"),
            command("captured twice, which its claim makes harmless", row(), raw(), raw().second()).withRow(COMPLETED).is("delivered"),
            command("completed before the window", ofTable(Kind.COMPLETED_ROW).at(BEFORE_WINDOW)).isNotJudged(),
            command("cancelled", row()).withRow(CANCELLED).is("cancelled"),
            command("discarded", row(), discard().of(COMMANDS)).withRow(CANCELLED).is("discarded"),
            command("deleted", raw()).is("discarded"),
            command("dead", row(), deadLetter()).withRow(DEAD).is("dead"),
            command("dead, before Kafka has taken its dead letter", row()).withRow(DEAD_UNANNOUNCED).is("dead"),
            command("dead, before the router has read that", row(), unread("retry")).withRow(DEAD).is("dead"),
            command("dead, while its replay waits for its turn", row(), stored()).withRow(DEAD).is("dead"),
            command("dead without a dead letter", row()).withRow(DEAD).is("missing: no-dead-letter"),
            command("the same, if a topic cannot be read", row()).withRow(DEAD).withUnreadableTopicOf(COMMANDS).is("unknown"));
    }

    @TestFactory
    List<DynamicTest> pendingCommands() {
        return List.of(
            command("not yet reached by the engine", row()).withRow(PENDING).whileEngineIsBehind().is("waiting"),
            command("not yet read", row(), raw(), unread(RAW_COMMANDS)).withRow(PENDING).is("waiting"),
            command("the same, if the group cannot be described",
                    row(), unread(RAW_COMMANDS)).withRow(PENDING).withUnreadableTopicOf(COMMANDS).is("unknown"),
            command("in the router's store", row(), raw(), stored()).withRow(PENDING).is("waiting"),
            command("old, and in the router's store", unfinished(), stored()).withRow(PENDING).is("waiting"),
            command("old, and behind an earlier row", unfinished()).withRow(pending(Wait.BEHIND)).is("waiting"),
            command("passed by the engine without a record", row()).withRow(PENDING).is("missing: not-dispatched"),
            command("passed by all parts", row(), raw()).withRow(PENDING).is("missing: not-dispatched"),
            command("old, and nowhere in Kafka", unfinished()).withRow(PENDING).is("missing: not-dispatched"),
            command("the same, if a topic cannot be read", unfinished()).withRow(PENDING).withUnreadableTopicOf(COMMANDS).is("unknown"));
    }

    @TestFactory
    Stream<DynamicTest> commandsWhoseRowShowsWhyTheyWait() {
        return Stream.of(Wait.values()).filter(reason -> reason != Wait.NONE)
            .map(reason -> command(reason.name(), row()).withRow(pending(reason)).is("waiting"));
    }

    @TestFactory
    List<DynamicTest> eventsWithAnInboxRow() {
        return List.of(
            event("handled", addressed()).withRow(COMPLETED).is("delivered"),
            event("twice in the stream, which the inbox makes harmless", addressed(), addressed()).withRow(COMPLETED).is("delivered"),
            event("handled in the catch-up", audit(SALES)).withRow(COMPLETED).is("delivered"),
            event("cancelled", addressed()).withRow(CANCELLED).is("cancelled"),
            event("cancelled, and discarded in another channel", addressed(), discard()).withRow(CANCELLED).is("cancelled"),
            event("discarded", addressed(), discard().of(BILLING)).withRow(CANCELLED).is("discarded"),
            event("dead", addressed(), deadLetter().of(BILLING)).withRow(DEAD).is("dead"),
            event("dead, with only another channel's dead letter", addressed(), deadLetter()).withRow(DEAD).is("missing: no-dead-letter"),
            event("in the router's store for a retry", addressed(), stored().of(BILLING)).withRow(PENDING).is("waiting"),
            event("failed, before its executor has committed its offset", addressed()).withSubscriptionAt(OFFSET).withRow(PENDING).is("waiting"),
            event("behind an earlier row", addressed()).withRow(pending(Wait.BEHIND)).is("waiting"),
            event("failed, and unread in a range of the catch-up", raw()).duringCatchUp().withRow(PENDING).is("waiting"),
            event("failed, and unread by a group without an enrollment", raw()).withoutEnrollment().withRow(PENDING).is("waiting"),
            event("old, and Kafka has lost the whole subscription",
                    unfinished().of(BILLING)).withoutEnrollment().withoutOffsets().withRow(PENDING).is("missing: not-dispatched"),
            event("pending, and passed by all parts", addressed()).withRow(PENDING).is("missing: not-dispatched"),
            event("pending with a dead letter, after a failover", addressed(), deadLetter().of(BILLING)).withRow(PENDING).is("missing: not-dispatched"),
            event("old, and in the router's store behind an earlier row",
                    unfinished().of(BILLING), stored().of(BILLING)).withRow(pending(Wait.BEHIND)).is("waiting"),
            event("old, and lost together with the earlier row", unfinished().of(BILLING)).withRow(pending(Wait.BEHIND)).is("missing: not-dispatched"),
            event("old, and published again by a recovery", unfinished().of(BILLING), unread(RAW_EVENTS)).withRow(PENDING).is("waiting"));
    }

    @TestFactory
    List<DynamicTest> eventsWithoutAnInboxRow() {
        return List.of(
            event("of another pattern", raw().named("stock.counted"), audit(SALES).named("stock.counted")).isNotJudged(),
            event("addressed to another subscription", addressed().of("mail")).isNotJudged(),
            event("only in a destination", copy()).isNotJudged(),
            event("not yet delivered", row(), raw(), unread(RAW_EVENTS)).isNotJudged(),
            event("waiting in the router", raw(), stored()).isNotJudged(),
            event("refused by the router", raw(), deadLetter()).isNotJudged(),
            event("refused, and discarded", raw(), tombstone(), discard()).isNotJudged(),
            event("perhaps refused", raw()).withUnreadableTopicOf(Topics.EVENTS).isNotJudged(),
            event("of a moved table", raw(Kind.RAW_MOVED).named(VerbatimHeaders.EVENT_NAME)).isNotJudged(),
            event("not yet read", raw(), audit(SALES), addressed()).withSubscriptionAt(OFFSET).is("waiting"),
            event("the same, and its destination is gone", audit(SALES), addressed()).withoutTopic(SALES).withSubscriptionAt(OFFSET).is("waiting"),
            event("in a partition without an offset", addressed()).withoutOffsets().is("waiting"),
            event("before the subscription is enrolled", audit(SALES)).withoutEnrollment().is("waiting"),
            event("during the catch-up", raw()).duringCatchUp().is("waiting"),
            event("passed", addressed()).withSubscriptionAt(OFFSET + 1).is("missing: skipped"),
            event("the same, if a topic cannot be read", addressed()).withUnreadableTopicOf(BILLING).is("unknown"),
            event("not in the stream", audit(SALES), copy()).is("missing: skipped"),
            event("the same, without an audit record", raw()).is("missing: skipped"),
            event("the same, and sent again", audit(SALES), unread("retry")).is("waiting"),
            event("discarded, and the row lost in a failover", addressed(), discard().of(BILLING)).is("discarded"),
            event("old, and deleted during the round", unfinished().of(BILLING)).is("discarded"),
            event("received as the sender's history", addressed(), record(Kind.HISTORY, STREAM)).is("uncounted"));
    }

    @TestFactory
    List<DynamicTest> eventsAroundTheBeginningAndEndOfAPattern() {
        return List.of(
            event("older than the subscription", raw(), audit(SALES)).withSubscriptionSince(UNTIL, LATEST).is("uncounted"),
            event("the same, from the earliest event", raw(), audit(SALES)).withSubscriptionSince(UNTIL, EARLIEST).is("missing: skipped"),
            event("the same, and older than the raw topic", audit(SALES)).withSubscriptionSince(UNTIL, EARLIEST).is("uncounted"),
            event("addressed to a forgotten subscription of this name", addressed()).withSubscriptionSince(UNTIL, LATEST).is("uncounted"),
            event("older than an added pattern", raw().named("stock.counted")).withPatternSince("stock.*", UNTIL).is("uncounted"),
            event("before the routers have confirmed its pattern", raw().named("stock.counted")).withUnconfirmedPattern("stock.*").is("uncounted"),
            event("of a pattern that only the enrollment has", raw().named("stock.counted")).withPatternSince("stock.*", SINCE).is("missing: skipped"),
            event("unread when its pattern ended", addressed()).withPatternEndedAt(IN_WINDOW).withSubscriptionAt(OFFSET).is("waiting"),
            event("passed after its pattern ended", addressed()).withPatternEndedAt(IN_WINDOW).is("missing: skipped"),
            event("committed before its pattern ended, and never addressed",
                    audit(SALES).writtenAt(IN_WINDOW + 9)).withPatternEndedAt(IN_WINDOW).is("missing: skipped"),
            event("committed after its pattern ended", raw(), audit(SALES)).withPatternEndedAt(IN_WINDOW - 1).isNotJudged(),
            event("passed before its pattern ended and was added again",
                    addressed()).withSubscriptionSince(UNTIL, LATEST).withPatternSince("stock.*", 0).is("missing: skipped"));
    }

    // spotless:on

    private static HandledRow pending(Wait reason) {
        return new HandledRow("PENDING", 1, true, false, reason, "", null);
    }

    /** A pending or dead row from before the window. */
    private static Facts unfinished() {
        return ofTable(Kind.UNFINISHED).at(BEFORE_WINDOW);
    }

    private static JudgeCase command(String title, Facts... facts) {
        Stream.of(facts).forEach(fact -> fact.of(COMMANDS));
        return in(COMMANDS, title, facts);
    }

    private static JudgeCase event(String title, Facts... facts) {
        return in(BILLING, title, facts);
    }

    private static JudgeCase in(String channel, String title, Facts... facts) {
        return new JudgeCase(
                title,
                (given, context) -> {
                    var judge = new HandlerJudge(context, RAW_COMMANDS);
                    return judge.subject(channel, given.facts()).stream()
                            .map(subject -> judge.judge(channel, subject, given.facts(), given.row()))
                            .toList();
                },
                facts);
    }
}
