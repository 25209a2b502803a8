package io.tailrace.operations.verify;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.verify.Fact.Kind;
import java.util.List;
import java.util.UUID;

/** The facts about one row id, of which the judges' cases are made. Unless a case changes them, they describe one row. */
final class Facts {

    static final UUID ID = new UUID(0, 1);
    static final String EVENT = "sales.placed";
    static final String BILLING = "billing";

    static final String RAW_EVENTS = "shop.raw-events";
    static final String RAW_COMMANDS = "shop.raw-commands";
    static final String SALES = "shop.events.sales";
    static final String STREAM = "shop.subscription-stream";
    static final String INBOUND = "shop.inbound-events";
    static final String LEGACY = "orders";

    static final long SINCE = 1_000_000;
    static final long UNTIL = 2_000_000;
    static final long BEFORE_WINDOW = SINCE - 100_000;
    static final long IN_WINDOW = SINCE + 500_000;

    /** The offset of each record. */
    static final long OFFSET = 7;

    static final long XID = 42;

    private final Kind kind;
    private String channel = Topics.EVENTS;
    private String name = EVENT;
    private long identity = -1;
    private String topic = "";
    private int partition;
    private long offset = OFFSET;
    private long time = IN_WINDOW;
    private long committed = IN_WINDOW;
    private long xid = XID;
    private Fact.Detail detail = Fact.Detail.NONE;

    private Facts(Kind kind) {
        this.kind = kind;
    }

    /** The outbox row. */
    static Facts row() {
        return ofTable(Kind.ROW).insertedMicros(IN_WINDOW * 1000);
    }

    /** The event's record in the raw topic. */
    static Facts raw() {
        return raw(Kind.RAW);
    }

    static Facts raw(Kind kind) {
        return new Facts(kind).in(RAW_EVENTS).content(1);
    }

    static Facts audit(String... destinations) {
        Facts audit = new Facts(Kind.AUDIT).in(RAW_EVENTS);
        audit.detail = new Fact.SentTo(List.of(destinations));
        return audit;
    }

    /** The event's record in its destination. */
    static Facts copy() {
        return copy(Kind.COPY);
    }

    static Facts copy(Kind kind) {
        return new Facts(kind).in(SALES).content(1);
    }

    /** The event's record for {@link #BILLING}. */
    static Facts addressed() {
        return record(Kind.ADDRESSED, STREAM).of(BILLING);
    }

    static Facts ofTable(Kind kind) {
        return new Facts(kind).withoutIdentity();
    }

    static Facts record(Kind kind, String topic) {
        return new Facts(kind).in(topic);
    }

    static Facts unread(String topic) {
        return record(Kind.UNREAD, topic);
    }

    static Facts stored() {
        return record(Kind.STORED, "changelog");
    }

    static Facts deadLetter() {
        return record(Kind.DEAD_LETTER, "dead-letters");
    }

    static Facts tombstone() {
        return record(Kind.TOMBSTONE, "dead-letters");
    }

    static Facts discard() {
        return record(Kind.CLEARED, "operations").named("");
    }

    Facts of(String otherChannel) {
        channel = otherChannel;
        return this;
    }

    Facts named(String otherName) {
        name = otherName;
        return this;
    }

    /** Makes it a fact about another event with the same id, or about the same row that was captured again. */
    Facts second() {
        identity = -2;
        offset++;
        return this;
    }

    /** As the records of an older release are. */
    Facts withoutIdentity() {
        identity = Fact.ANY;
        return this;
    }

    Facts in(String otherTopic) {
        topic = otherTopic;
        return this;
    }

    Facts inPartition(int other) {
        partition = other;
        return this;
    }

    /** Written at this time, by a transaction that committed then. */
    Facts at(long millis) {
        committed = millis;
        return writtenAt(millis);
    }

    Facts writtenAt(long millis) {
        time = millis;
        return this;
    }

    Facts undated() {
        committed = Fact.UNDATED;
        return this;
    }

    Facts inTransaction(long other) {
        xid = other;
        return this;
    }

    Facts content(long other) {
        detail = new Fact.Content(other);
        return this;
    }

    Facts insertedMicros(long micros) {
        detail = new Fact.InsertTime(micros);
        return this;
    }

    Fact build() {
        return new Fact(
                ID, kind, channel, name, 1, "", identity, topic, partition, offset, time, committed, xid, detail);
    }
}
