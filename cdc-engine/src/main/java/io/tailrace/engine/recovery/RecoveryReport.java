package io.tailrace.engine.recovery;

import io.tailrace.engine.source.ScrubbedEvents;
import io.tailrace.engine.source.TableTopicComparison;
import java.util.List;
import java.util.Optional;

/**
 * What {@code engine recover} prints for the operator: the WAL gap, the counts of rows missing from Kafka and
 * published, and notes.
 *
 * @param refusals why an engine was refused; empty if it would have started
 * @param gapFrom the LSN up to which rows were certainly captured, or "unknown"
 * @param gapTo the LSN at which the new slot starts; the end of the WAL in a dry run
 * @param compared empty if the tables were not compared with the topics
 * @param publishedActions control records written for pending commands whose last raw record may be outdated
 * @param epochBefore the raw topics' epoch before the recovery
 * @param epoch their epoch after it
 * @param position the new position; empty in a dry run
 * @param notes warnings for the operator
 */
public record RecoveryReport(
        RecoveryRequest request,
        String slot,
        List<String> refusals,
        String gapFrom,
        String gapTo,
        Optional<ComparisonSummary> compared,
        long publishedEvents,
        long publishedCommands,
        long publishedActions,
        int epochBefore,
        int epoch,
        Optional<String> position,
        List<String> notes) {

    /** Record counts of the raw topics and row counts of the tables. */
    public record ComparisonSummary(
            long rawEvents,
            long rawCommands,
            TableTopicComparison.EventCounts events,
            TableTopicComparison.CommandCounts commands,
            ScrubbedEvents withheld) {}
}
