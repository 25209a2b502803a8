package io.tailrace.executor;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.pattern.Release;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.postgres.outbox.OutboxRow;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Tells the {@link FastPath} which events it must leave, because their pattern waits or is closed. Immutable. */
record HeldPatterns(Patterns history, List<String> waiting, boolean isMoving) {

    static HeldPatterns read(Connection connection, Release release, String name) throws SQLException {
        PatternTable table = new PatternTable(release.config().source().tables());
        Map<String, Patterns> known = table.readAll(connection);
        List<PatternWait> recorded = table.waits(connection);
        // The application may run before the executor that records the wait.
        List<PatternWait> foreseen =
                release.plan(name, known, recorded, Instant.EPOCH).waits();
        return new HeldPatterns(
                known.getOrDefault(name, Patterns.NONE),
                Stream.concat(recorded.stream(), foreseen.stream())
                        .filter(wait -> wait.subscription().equals(name))
                        .map(PatternWait::pattern)
                        .toList(),
                recorded.stream().anyMatch(wait -> wait.holdsUp(name)));
    }

    /** @param event with a valid name and version */
    boolean holds(OutboxRow event) {
        RowName name = RowName.event(event.name()).name().orElseThrow();
        int version = event.version().orElseThrow();
        boolean waitsAsNew = history.equals(Patterns.NONE) && !waiting.isEmpty();
        return isMoving
                || waitsAsNew
                || RoutePattern.matching(name, version).stream().anyMatch(waiting::contains)
                || history.fateOf(name, version) != Patterns.Fate.OWED;
    }
}
