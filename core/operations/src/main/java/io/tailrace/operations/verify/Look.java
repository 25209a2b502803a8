package io.tailrace.operations.verify;

import io.tailrace.contract.name.RowName;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One reading of tables and topics: which rows it concerns, and the facts that it has gathered. The first look takes
 * all rows of the window. The second takes only those that seemed wrong. Times are epoch milliseconds. Single use.
 */
final class Look implements AutoCloseable {

    /** Records carry the times of several hosts, so reading begins this much before the window. */
    private static final Duration FIRST_MARGIN = Duration.ofMinutes(1);

    /** A larger difference between the clocks only costs a second look, up to this much. */
    private static final Duration SECOND_MARGIN = Duration.ofMinutes(15);

    /** The names of a window are few, unless a fault makes them up. */
    private static final int MAX_CACHED_NAMES = 4_096;

    private final long since;
    private final long until;
    private final @Nullable Set<UUID> suspects;
    private final boolean hasInboxSuspects;
    private final Ledger ledger = Ledger.byId(Ledger.MEMORY_BYTES);
    private final Map<String, Integer> suffixVersions = new HashMap<>();

    /** @param suspects null for the first look */
    Look(long since, long until, @Nullable Set<UUID> suspects, boolean hasInboxSuspects) {
        this.hasInboxSuspects = hasInboxSuspects;
        this.since = since;
        this.until = until;
        this.suspects = suspects;
    }

    long since() {
        return since;
    }

    long until() {
        return until;
    }

    boolean isFirst() {
        return suspects == null;
    }

    long readFrom() {
        return since - (isFirst() ? FIRST_MARGIN : SECOND_MARGIN).toMillis();
    }

    /** A later copy of an event brings its inbox row into the window, which may have waited or been dead for long. */
    long readInboxStateFrom() {
        return hasInboxSuspects ? 0 : readFrom();
    }

    boolean contains(long time) {
        return time >= since && time < until;
    }

    boolean includes(UUID id) {
        return suspects == null || suspects.contains(id);
    }

    /** Only the second look prints rows. In the first, their keys would fill the memory. */
    String printable(String key) {
        return isFirst() ? "" : key;
    }

    /** The version of an event: the one that it states, else that of its name, else 1. */
    int version(String name, OptionalInt stated) {
        if (suffixVersions.size() > MAX_CACHED_NAMES) {
            suffixVersions.clear();
        }
        return stated.orElseGet(() -> suffixVersions.computeIfAbsent(
                name,
                any -> RowName.event(name)
                        .name()
                        .map(each -> each.suffixVersion().orElse(1))
                        .orElse(1)));
    }

    void add(Fact fact) {
        if (includes(fact.id())) {
            ledger.add(fact);
        }
    }

    /** Hands over all facts of some ids at a time. */
    void drain(Ledger.Visitor<SQLException> visitor) throws SQLException {
        ledger.drain(visitor);
    }

    @Override
    public void close() {
        ledger.close();
    }
}
