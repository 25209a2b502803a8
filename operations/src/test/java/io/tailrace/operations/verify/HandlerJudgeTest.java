package io.tailrace.operations.verify;

import static io.tailrace.contract.config.SubscriptionConfig.From.EARLIEST;
import static io.tailrace.contract.config.SubscriptionConfig.From.LATEST;
import static io.tailrace.contract.name.Topics.COMMANDS;
import static io.tailrace.operations.verify.Facts.BEFORE_WINDOW;
import static io.tailrace.operations.verify.Facts.BILLING;
import static io.tailrace.operations.verify.Facts.OFFSET;
import static io.tailrace.operations.verify.Facts.RAW_COMMANDS;
import static io.tailrace.operations.verify.Facts.RAW_EVENTS;
import static io.tailrace.operations.verify.Facts.SALES;
import static io.tailrace.operations.verify.Facts.UNTIL;
import static io.tailrace.operations.verify.Facts.audit;
import static io.tailrace.operations.verify.Facts.copy;
import static io.tailrace.operations.verify.Facts.deadLetter;
import static io.tailrace.operations.verify.Facts.discard;
import static io.tailrace.operations.verify.Facts.ofTable;
import static io.tailrace.operations.verify.Facts.raw;
import static io.tailrace.operations.verify.Facts.record;
import static io.tailrace.operations.verify.Facts.row;
import static io.tailrace.operations.verify.Facts.stored;
import static io.tailrace.operations.verify.Facts.unread;

import io.tailrace.operations.verify.Fact.Kind;
import io.tailrace.operations.verify.HandledRow.Wait;
import java.util.List;
import java.util.function.UnaryOperator;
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
            command("cancelled", row()).withRow(CANCELLED).is("discarded"),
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
            event("handled", copy()).withRow(COMPLETED).is("delivered"),
            event("twice in its topic, which the inbox makes harmless", copy(), copy()).withRow(COMPLETED).is("delivered"),
            event("handled, and compacted away since", audit(SALES)).afterCompactionOf(SALES).withRow(COMPLETED).is("delivered"),
            event("cancelled", copy()).withRow(CANCELLED).is("discarded"),
            event("dead", copy(), deadLetter().of(BILLING)).withRow(DEAD).is("dead"),
            event("dead, with only another channel's dead letter", copy(), deadLetter()).withRow(DEAD).is("missing: no-dead-letter"),
            event("in the router's store for a retry", copy(), stored().of(BILLING)).withRow(PENDING).is("waiting"),
            event("failed, before its executor has committed its offset", copy()).withSubscriptionAt(OFFSET).withRow(PENDING).is("waiting"),
            event("behind an earlier row", copy()).withRow(pending(Wait.BEHIND)).is("waiting"),
            event("pending, and passed by all parts", copy()).withRow(PENDING).is("missing: not-dispatched"),
            event("pending with a dead letter, after a failover", copy(), deadLetter().of(BILLING)).withRow(PENDING).is("missing: not-dispatched"),
            event("old, and in the router's store behind an earlier row",
                    unfinished().of(BILLING), stored().of(BILLING)).withRow(pending(Wait.BEHIND)).is("waiting"),
            event("old, and lost together with the earlier row", unfinished().of(BILLING)).withRow(pending(Wait.BEHIND)).is("missing: not-dispatched"),
            event("old, and published again by a recovery", unfinished().of(BILLING), unread(RAW_EVENTS)).withRow(PENDING).is("waiting"));
    }

    @TestFactory
    List<DynamicTest> eventsWithoutAnInboxRow() {
        return List.of(
            event("of another pattern", copy().named("stock.counted")).isNotJudged(),
            event("not yet delivered", row(), raw(), unread(RAW_EVENTS)).isNotJudged(),
            event("not yet read", copy()).withSubscriptionAt(OFFSET).is("waiting"),
            event("before the subscription's first start", copy()).beforeSubscriptionBegins().is("waiting"),
            event("passed", copy()).withSubscriptionAt(OFFSET + 1).is("missing: skipped"),
            event("the same, if a topic cannot be read", copy()).withUnreadableTopicOf(BILLING).is("unknown"),
            event("passed by executors that lack the pattern", copy()).withExecutorsTaking("stock.*").is("unknown"),
            event("discarded, and the row lost in a failover", copy(), discard().of(BILLING)).is("discarded"),
            event("old, and deleted during the round", unfinished().of(BILLING)).is("discarded"),
            event("older than the subscription", copy()).withSubscriptionSince(UNTIL, LATEST).is("uncounted"),
            event("the same, from the earliest event", copy()).withSubscriptionSince(UNTIL, EARLIEST).is("missing: skipped"),
            event("received as the sender's history", copy(), record(Kind.HISTORY, SALES)).is("uncounted"),
            event("compacted away before it was read", audit(SALES)).afterCompactionOf(SALES).is("missing: skipped"),
            event("the same, without an audit record", raw()).withoutAudit().afterCompactionOf(SALES).is("missing: skipped"),
            eventInMemory("compacted away, but perhaps still with its executor", audit(SALES)).afterCompactionOf(SALES).is("waiting"),
            event("expired before it was read", audit(SALES)).afterRetentionOf(SALES).is("missing: skipped"),
            event("expired before the subscription began",
                    audit(SALES)).afterRetentionOf(SALES).withSubscriptionSince(UNTIL, EARLIEST).is("uncounted"));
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
        return in(COMMANDS, title, subject -> subject, facts);
    }

    private static JudgeCase event(String title, Facts... facts) {
        return in(BILLING, title, subject -> subject, facts);
    }

    private static JudgeCase eventInMemory(String title, Facts... facts) {
        return in(BILLING, title, subject -> subject.as(Kind.REMOVED_UNREAD), facts);
    }

    private static JudgeCase in(String channel, String title, UnaryOperator<Fact> mark, Facts... facts) {
        return new JudgeCase(
                title,
                (given, context) -> {
                    var judge = new HandlerJudge(context, RAW_COMMANDS);
                    return judge.subject(channel, given.facts()).map(mark).stream()
                            .map(subject -> judge.judge(channel, subject, given.facts(), given.row()))
                            .toList();
                },
                facts);
    }
}
