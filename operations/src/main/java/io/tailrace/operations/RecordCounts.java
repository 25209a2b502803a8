package io.tailrace.operations;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How many records of a received topic were dropped within some time, or kept in doubt.
 *
 * @param byOutcome lacks the outcomes that no record had, and {@code STORED}
 */
public record RecordCounts(Map<InboundOutcome, Long> byOutcome) {

    public static final RecordCounts NONE = new RecordCounts(Map.of());

    /** Counting stops here, so that a busy topic does not slow down {@code status}. */
    private static final long LIMIT = 100_000;

    private static final String COUNT = """
            SELECT o.name, (SELECT count(*) FROM (SELECT FROM %s r WHERE r.topic = ? AND r.outcome = o.name AND r.outcome <> 'stored'
                    AND r.received_at >= to_timestamp(? / 1000.0) AND r.received_at <= to_timestamp(? / 1000.0) LIMIT %s) found)
              FROM unnest(?::text[]) o (name)""";

    /** Returns the counts of each topic that one source receives, between these times. */
    public static Map<String, RecordCounts> byTopic(
            TailraceConfig config, OperatorDatabase database, long sinceMillis, long untilMillis) {
        List<String> topics = InboundConfig.of(config).stream()
                .flatMap(inbound -> inbound.topics().stream())
                .toList();
        if (topics.isEmpty()) {
            return Map.of();
        }
        return database.call("counting the dropped records of the received topics", connection -> {
            Map<String, RecordCounts> all = new HashMap<>();
            for (String topic : topics) {
                all.put(topic, read(connection, config.source().tables(), topic, sinceMillis, untilMillis));
            }
            return all;
        });
    }

    private static RecordCounts read(
            Connection connection, TableNames tables, String topic, long sinceMillis, long untilMillis)
            throws SQLException {
        String table = tables.qualified("inbound_record");
        Map<InboundOutcome, Long> counts = new EnumMap<>(InboundOutcome.class);
        Array outcomes = Sql.array(connection, "text", List.of(InboundOutcome.values()), InboundOutcome::text);
        Sql.map(
                        connection,
                        COUNT.formatted(table, LIMIT),
                        String.class,
                        row -> row.getLong(2),
                        topic,
                        sinceMillis,
                        untilMillis,
                        outcomes)
                .forEach((outcome, count) -> counts.put(InboundOutcome.of(outcome), count));
        counts.values().removeIf(count -> count == 0);
        return new RecordCounts(counts);
    }

    public long of(InboundOutcome outcome) {
        return byOutcome.getOrDefault(outcome, 0L);
    }

    /** Gives each count with its cause; empty if all records were stored without doubt. */
    public Optional<String> text(String inbound) {
        return byOutcome.entrySet().stream()
                .map(each -> (each.getValue() == LIMIT ? "at least " : "") + Plural.of(each.getValue(), "record") + " "
                        + cause(each.getKey(), "inbound." + inbound + ".event-id"))
                .reduce((one, next) -> one + "; " + next);
    }

    private static String cause(InboundOutcome outcome, String setting) {
        return switch (outcome) {
            case STORED -> "stored";
            case SHARED -> "kept with the id of a different record";
            case REPEATED -> "dropped for repeating an id and its content (" + setting + ": position keeps repeats)";
            case MERGED -> "dropped for repeating " + setting + " with different content";
            case OWN -> "dropped for being this service's own, or already received";
        };
    }
}
