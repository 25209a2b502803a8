package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.command.PauseAdmin;
import io.tailrace.operations.command.PendingCommands;
import io.tailrace.operations.deadletter.DeadLetterCatalog;
import io.tailrace.operations.history.History;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.status.StatusCollector.SlotState;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.verify.VerifyRecords;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The data for a {@link StatusVerdict}. The command line and the {@link StallWatch} read it from the servers, and the console
 * from its cache.
 */
public interface Readings {

    Reading<KafkaProgress> progress();

    /** Covers at least the last minutes. The value is empty if recording is switched off. */
    Reading<Optional<History>> history();

    Reading<WaitingKey.Listing> eventKeys();

    /** The largest group comes first. */
    Reading<List<DeadLetterCatalog.Group>> deadLetters(String channel);

    /** The value is empty if the slot does not exist. */
    Reading<Optional<SlotState>> slot(SourceConfig source);

    Reading<WaitingKey.Listing> tableKeys(SourceConfig source);

    /** By channel. */
    Reading<Map<String, List<PauseAdmin.Pause>>> pauses(SourceConfig source);

    Reading<PendingCommands.Scan<PendingCommands.NameCounts>> commands(SourceConfig source);

    Reading<List<ScheduleInfo>> stalledSchedules(SourceConfig source);

    /** The problems of the moved tables, each with its remedy. */
    Reading<List<String>> movedTables(SourceConfig source);

    /** The topic settings under which Kafka removes records that a part needs, each with its remedy. */
    Reading<List<String>> topicRisks();

    /** What upkeep's verification has stored. */
    Reading<VerifyRecords.State> verification(SourceConfig source);

    /** Is asked only while rows are delayed, and only after {@link #progress} has given a value. */
    Reading<Holds> holds(SourceConfig source);

    /**
     * Whether a part that is behind has moved lately. Empty if the caller has no earlier reading; the history then tells.
     *
     * @param id as in {@link KafkaProgress#hasMovedSince}
     */
    default Optional<Boolean> hasMoved(String id) {
        return Optional.empty();
    }

    /** Is asked only for a source that receives another service's events. No stall depends on it. */
    default Reading<List<InboundTopic>> inbound(SourceConfig source) {
        return Reading.of(List.of());
    }

    /** The subscriptions that have run, but are neither in the configuration nor running. No stall depends on it. */
    default Reading<List<String>> abandonedSubscriptions(SourceConfig source) {
        return Reading.of(List.of());
    }

    /** The errors of further reads that the caller shows beside the verdict. */
    default List<String> otherErrors() {
        return List.of();
    }

    /** Why an engine would refuse to start. Only the command line can run that check, and only with the engine's rights. */
    default List<String> engineRefusals(SourceConfig source) {
        return List.of();
    }
}
