package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.kafka.client.ReplicationCheck.TooFewBrokers;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.progress.IdleSubscription;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.schema.PatternTable;
import java.util.List;
import java.util.Optional;

/** All data for a {@link StatusVerdict}. The command line reads it from the servers, and the console from its cache. */
public interface Readings extends StallReadings {

    Reading<WaitingKey.Listing> eventKeys();

    Reading<DeadLetterSummary> deadLetters(String channel);

    Reading<WaitingKey.Listing> tableKeys(SourceConfig source);

    Reading<PendingCommands.Scan<PendingCommands.NameCounts>> commands(SourceConfig source);

    /** The problems of the moved tables, each with its remedy. */
    default Reading<List<String>> movedTables(SourceConfig source) {
        return fromDatabase(
                source,
                List.of("moved tables"),
                database -> database.call(
                        "checking the moved tables",
                        connection -> MovedTableCheck.problems(connection, source.tables())));
    }

    /** The patterns that wait for an operator. */
    default Reading<List<PatternWait>> patternWaits(SourceConfig source) {
        return fromDatabase(
                source,
                List.of("pattern waits"),
                database ->
                        database.call("reading the waits of subscriptions", new PatternTable(source.tables())::waits));
    }

    /** The topic settings under which Kafka removes records that a part needs, each with its remedy. */
    Reading<List<String>> topicRisks();

    /** What upkeep's verification has stored. */
    Reading<VerifyRecords.State> verification(SourceConfig source);

    /** Is asked only for a source that receives another service's events. */
    default Reading<List<InboundTopic>> inbound(SourceConfig source) {
        return Reading.of(List.of());
    }

    /** The subscriptions that have run, but do not run now. */
    default Reading<List<IdleSubscription>> idleSubscriptions(SourceConfig source, List<String> except) {
        return Reading.of(List.of());
    }

    /** Only the command line checks that. The console shows it as the reason for which a part waits. */
    default Optional<TooFewBrokers> tooFewBrokers() {
        return Optional.empty();
    }
}
