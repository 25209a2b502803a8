package io.tailrace.operations.verify;

import static io.tailrace.contract.name.Topics.EVENTS;
import static io.tailrace.operations.verify.Facts.BEFORE_WINDOW;
import static io.tailrace.operations.verify.Facts.INBOUND;
import static io.tailrace.operations.verify.Facts.IN_WINDOW;
import static io.tailrace.operations.verify.Facts.LEGACY;
import static io.tailrace.operations.verify.Facts.RAW_EVENTS;
import static io.tailrace.operations.verify.Facts.SALES;
import static io.tailrace.operations.verify.Facts.STREAM;
import static io.tailrace.operations.verify.Facts.UNTIL;
import static io.tailrace.operations.verify.Facts.XID;
import static io.tailrace.operations.verify.Facts.audit;
import static io.tailrace.operations.verify.Facts.copy;
import static io.tailrace.operations.verify.Facts.deadLetter;
import static io.tailrace.operations.verify.Facts.discard;
import static io.tailrace.operations.verify.Facts.raw;
import static io.tailrace.operations.verify.Facts.record;
import static io.tailrace.operations.verify.Facts.row;
import static io.tailrace.operations.verify.Facts.stored;
import static io.tailrace.operations.verify.Facts.tombstone;
import static io.tailrace.operations.verify.Facts.unread;

import io.tailrace.operations.verify.Fact.Kind;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** The specification of the verdicts on events. {@link JudgeCase} describes the installation that a case starts from. */
class EventJudgeTest {

    // spotless:off

    @TestFactory
    List<DynamicTest> onItsWay() {
        return List.of(
            event("in its destination", row(), raw(), audit(SALES), copy()).is("delivered"),
            event("in both its destinations", row(), raw(), audit(SALES, LEGACY), copy(), copy().in(LEGACY)).is("delivered"),
            event("in any destination, without an audit record", row(), raw(), copy().in(LEGACY)).is("delivered"),
            event("emitted, and so without a row", raw(), audit(SALES), copy()).is("delivered"),
            event("delivered, after its raw record has expired", row(), audit(SALES), copy()).is("delivered"),
            event("delivered now, but inserted before the window", row().at(BEFORE_WINDOW), audit(SALES), copy()).is("delivered"),
            event("delivered before the window", row().at(BEFORE_WINDOW), raw().at(BEFORE_WINDOW), copy().at(BEFORE_WINDOW)).isNotJudged(),
            event("not yet reached by the engine", row()).whileEngineIsBehind().is("waiting"),
            event("not yet read by the router", row(), raw(), unread(RAW_EVENTS)).is("waiting"),
            event("in the router's store", row(), raw(), stored()).is("waiting"));
    }

    @TestFactory
    List<DynamicTest> deadLetters() {
        return List.of(
            event("with a dead letter", row(), raw(), deadLetter()).is("dead"),
            event("with the dead letter of an older release", row(), raw(), deadLetter().withoutIdentity()).is("dead"),
            event("replayed, but not yet read", row(), raw(), deadLetter(), tombstone(), unread("retry")).is("waiting"),
            event("replayed and delivered", row(), raw(), deadLetter(), tombstone(), audit(SALES), copy()).is("delivered"),
            event("replayed and dead again", row(), raw(), deadLetter(), tombstone(), deadLetter()).is("dead"),
            event("replayed and lost", row(), raw(), deadLetter(), tombstone()).is("missing: not-delivered"),
            event("dead again in another partition, which was read first",
                    row(), raw(), deadLetter().inPartition(1).writtenAt(IN_WINDOW + 1), tombstone()).is("dead"),
            event("discarded", row(), raw(), deadLetter(), tombstone(), discard()).is("discarded"),
            event("discarded by an older release", row(), raw(), discard().withoutIdentity()).is("discarded"),
            event("lost, after an earlier event with its id was discarded",
                    row(), raw(), discard().withoutIdentity().at(IN_WINDOW - 1)).is("missing: not-delivered"),
            event("discarded, and its raw record gone", row(), discard().withoutIdentity()).is("discarded"),
            older("still dead", deadLetter().at(BEFORE_WINDOW)).is("dead"),
            older("replayed since", deadLetter().at(BEFORE_WINDOW), tombstone()).isNotJudged(),
            older("committed after the window", deadLetter().at(UNTIL)).isNotJudged());
    }

    @TestFactory
    List<DynamicTest> lost() {
        return List.of(
            event("passed by the engine without a record", row()).is("missing: not-captured"),
            event("passed by the router without a trace", row(), raw()).is("missing: not-delivered"),
            event("audited, but not in its destination", row(), raw(), audit(SALES)).is("missing: not-delivered"),
            event("in only one of two destinations", row(), raw(), audit(SALES, LEGACY), copy()).is("missing: not-delivered"),
            event("audited, but in neither the raw topic nor its destination", row(), audit(SALES)).is("missing: not-captured"),
            event("the same, if a recovery would not reach its row", row().at(BEFORE_WINDOW), audit(SALES)).is("missing: not-delivered"),
            event("audited, and today's destination was deleted", row(), raw(), audit(SALES)).withoutTopic(SALES).is("missing: not-delivered"),
            event("delivered without the payload that its transaction wrote", withoutPayload()).withPayload(XID, 0).is("missing: no-payload"),
            event("delivered without the payload that an UPDATE added", withoutPayload()).withPayload(XID + 1, 0).is("delivered"));
    }

    @TestFactory
    List<DynamicTest> withoutEvidence() {
        return List.of(
            event("older than the raw topic's retention", row()).afterRetentionOf(RAW_EVENTS).is("unknown"),
            event("inserted before the raw topic took over", row()).withRawTopicSince(IN_WINDOW).is("uncounted"),
            event("scrubbed, and withheld by a recovery", row(), Facts.ofTable(Kind.SCRUBBED)).is("uncounted"),
            event("the same, with its audit record", row(), Facts.ofTable(Kind.SCRUBBED), audit(SALES)).is("uncounted"),
            event("uncaptured, with an unknown insert time", row().undated()).is("unknown"),
            event("the same, is a suspect until the engine was awaited", row().undated()).inFirstRound().is("missing: not-captured"),
            event("uncaptured, if a topic cannot be read", row()).withUnreadableTopicOf(EVENTS).is("unknown"),
            event("without a trace, if a topic cannot be read", row(), raw()).withUnreadableTopicOf(EVENTS).is("unknown"),
            event("audited, if a topic cannot be read", row(), raw(), audit(SALES)).withUnreadableTopicOf(EVENTS).is("unknown"),
            event("audited, and perhaps expired or compacted away", row(), raw(), audit(SALES)).afterRetentionOf(SALES).is("unknown"),
            event("without a trace, and older than its destination's retention", row(), raw()).afterRetentionOf(SALES).is("unknown"),
            event("sent to a former destination that was deleted", row(), raw(), audit(LEGACY)).withoutTopic(LEGACY).is("unknown"),
            event("of a moved table, whose records have no id", row(), raw(Kind.RAW_MOVED)).is("unknown"),
            event("unaudited, if no router has recorded its destination", row(), raw()).withoutAudit().withRecordedDestinations().is("unknown"),
            event("unaudited, if a former destination has lost records",
                    row(), raw()).withoutAudit().withRecordedDestinations(SALES, LEGACY).afterRetentionOf(LEGACY).is("unknown"),
            event("unaudited, if all destinations are complete",
                    row(), raw()).withoutAudit().withRecordedDestinations(SALES, LEGACY).is("missing: not-delivered"),
            event("without a payload, if a payload column was changed since", withoutPayload()).withPayload(XID + 1, XID + 1).is("unknown"));
    }

    @TestFactory
    List<DynamicTest> doubled() {
        return List.of(
            event("twice in its destination", row(), raw(), audit(SALES), copy(), copy()).is("doubled"),
            event("emitted, and twice in its destination", raw(), copy(), copy()).is("doubled"),
            event("captured twice, and not yet routed", row(), raw(), raw().second(), unread(RAW_EVENTS)).is("doubled"),
            event("captured and delivered twice, after its raw records have expired", row(), copy(), copy().second()).is("doubled"),
            event("emitted, and captured twice", raw(), raw().second(), copy()).is("doubled"),
            event("sent again, although it had arrived", row(), raw(), audit(SALES), copy(), copy(Kind.RESENT_COPY)).is("doubled"),
            event("sent again, because one of two destinations lacked it",
                    row(), raw(), audit(SALES, LEGACY), copy(), copy(Kind.RESENT_COPY), copy(Kind.RESENT_COPY).in(LEGACY)).is("delivered"));
    }

    @TestFactory
    List<DynamicTest> severalEventsWithOneId() {
        Facts secondRow = row().insertedMicros(1);
        return List.of(
            event("two rows, both delivered",
                    row(), secondRow, raw(), copy(), raw().second(), copy().second()).is("delivered", "delivered"),
            event("two rows, one captured", row(), secondRow, raw(), copy()).is("delivered", "missing: not-captured"),
            event("two rows, one dead", row(), secondRow, raw(), copy(), raw().second(), deadLetter().second()).is("delivered", "dead"),
            event("two rows, one lost and the other dead",
                    row(), secondRow, raw().at(IN_WINDOW - 1), raw().second(), deadLetter().second()).is("missing: not-delivered", "dead"),
            event("two rows, one delivered long ago and the other not yet read",
                    row(), secondRow, copy(), raw().second(), unread(RAW_EVENTS).second()).is("delivered", "waiting"),
            event("emitted by two transactions",
                    raw(), copy(), raw().second().inTransaction(XID + 1), copy().second()).is("delivered", "delivered"),
            event("received, and in the stream", raw(Kind.RAW_RECEIVED), audit(STREAM), copy().in(STREAM)).is("delivered"),
            event("received while a subscription read the destinations",
                    raw(Kind.RAW_RECEIVED), audit(INBOUND), copy().in(STREAM), copy().in(INBOUND)).is("delivered"),
            event("the same, after that topic was deleted", raw(Kind.RAW_RECEIVED), audit(INBOUND)).is("unknown"),
            event("received, and the stream was deleted", audit(STREAM)).withoutTopic(STREAM).is("missing: not-delivered"),
            event("received again after a restore",
                    row(), raw(Kind.RAW_RECEIVED), copy(), raw(Kind.RAW_RECEIVED).second().at(IN_WINDOW + 1), copy().second())
                    .is("delivered", "delivered"),
            event("captured anew by a recovery",
                    row(), audit(SALES).at(IN_WINDOW - 1), raw().second(), audit(SALES).second(), copy().second()).is("delivered"),
            event("mirrored, which gave its raw record another offset", row(), raw().second(), audit(SALES), copy()).is("delivered"));
    }

    // spotless:on

    private static Facts[] withoutPayload() {
        return new Facts[] {row(), raw(), record(Kind.EMPTY_RAW, RAW_EVENTS), copy(), record(Kind.EMPTY_COPY, SALES)};
    }

    private static JudgeCase event(String title, Facts... facts) {
        return new JudgeCase(
                title,
                (given, context) -> new EventJudge(context, RAW_EVENTS).judge(given.facts(), given.payload()),
                facts);
    }

    /** An event from before the window. */
    private static JudgeCase older(String title, Facts... facts) {
        return new JudgeCase(
                "older, and " + title,
                (given, context) -> new EventJudge(context, RAW_EVENTS)
                        .judgeOlder(given.facts()).stream().toList(),
                facts);
    }
}
