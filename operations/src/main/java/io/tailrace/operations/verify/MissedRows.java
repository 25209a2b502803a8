package io.tailrace.operations.verify;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.verify.VerifyReport.Gap;
import io.tailrace.postgres.moved.TriggerRepair;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reports the moved tables that were repaired after the start of a window, until an operator accepts that. The rows that
 * their triggers missed have left no trace, and so cannot be named. Stateless.
 */
public final class MissedRows {

    private final TailraceConfig config;
    private final OperationsTopic topic;
    private final String prefix;

    /** @param config restricted to one source */
    public MissedRows(TailraceConfig config) {
        this.config = config;
        this.topic = new OperationsTopic(config);
        this.prefix = VerifyRecords.prefix(config) + "repaired/";
    }

    /** Call this after checking the triggers, so that one of the two sees a table that is attached meanwhile. */
    void report(VerifyRound round, Tally tally) {
        List<TriggerRepair> repairs = repairs().stream()
                .filter(repair -> repair.time().toEpochMilli() >= round.since())
                .toList();
        Map<String, String> accepted = repairs.isEmpty() ? Map.of() : topic.read(prefix);
        for (TriggerRepair repair : repairs) {
            if (accepted.containsKey(key(repair))) {
                tally.remark(describe(repair) + ", which an operator has accepted");
            } else {
                tally.add(gap(repair));
            }
        }
    }

    /** Accepts the repairs that the report names, and returns their number. */
    public int accept(VerifyReport report, String operator) {
        Map<String, String> entries = new HashMap<>();
        repairs().stream()
                .filter(repair -> report.gaps().contains(gap(repair)))
                .forEach(repair -> entries.put(key(repair), operator));
        topic.write(prefix, entries);
        return entries.size();
    }

    private List<TriggerRepair> repairs() {
        return new OperatorDatabase(config.source())
                .call(
                        "reading the moved tables",
                        connection ->
                                TriggerRepair.read(connection, config.source().tables()));
    }

    private static String key(TriggerRepair repair) {
        return repair.time() + "/" + repair.table();
    }

    private static Gap gap(TriggerRepair repair) {
        return new Gap(
                describe(repair)
                        + ". Insert them again as in docs/run/moved-tables.md, then verify with --accept missing",
                true);
    }

    private static String describe(TriggerRepair repair) {
        return "moved table %s may have missed rows before it was attached at %s"
                .formatted(repair.table(), repair.time());
    }
}
