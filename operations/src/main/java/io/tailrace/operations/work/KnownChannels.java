package io.tailrace.operations.work;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.subscription.KnownSubscriptions;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.postgres.SubscriptionStartTable;
import io.tailrace.postgres.SubscriptionStartTable.Start;
import io.tailrace.schema.PatternTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Finds the channels of one database for the actions that need only PostgreSQL, and so must work while Kafka is down.
 * Thread-safe.
 *
 * @param config of one source
 */
public record KnownChannels(TailraceConfig config, OperatorDatabase database) {

    public KnownChannels(TailraceConfig config) {
        this(config, new OperatorDatabase(config.source()));
    }

    /** Returns {@code commands}, and then the subscriptions that are configured or that the database knows. */
    public List<String> list() {
        KnownSubscriptions configured = KnownSubscriptions.withoutKafka(config);
        KnownSubscriptions known = database.call("listing the subscriptions", connection -> {
            TableNames tables = config.source().tables();
            var starts = new SubscriptionStartTable(connection, tables);
            return starts.isReadable()
                    ? configured.withTables(
                            new PatternTable(tables).readAll(connection), Start.patternsOf(starts.read()))
                    : configured;
        });
        List<String> channels = new ArrayList<>(List.of(Topics.COMMANDS));
        channels.addAll(known.names());
        return channels;
    }

    /**
     * Checks the name of a channel. Asks Kafka only for a name that is not in the {@link #list}.
     *
     * @return a warning if the subscription may exist, but Kafka cannot be read
     * @throws IllegalArgumentException with a message for the operator, if there is no such channel
     */
    public Optional<String> check(String channel) {
        if (channel.equals(Topics.COMMANDS) || config.subscriptionNames().contains(channel)) {
            return Optional.empty();
        }
        Set<String> known = new TreeSet<>(list());
        known.remove(Topics.COMMANDS);
        if (!known.contains(channel) && Topics.isSubscriptionName(channel)) {
            try {
                known.addAll(Discovery.RECORDED.complete(config).subscriptionNames());
            } catch (InterruptException stopping) {
                throw stopping;
            } catch (KafkaException _) {
                return Optional.of(("The name %s could not be verified, because Kafka cannot be read and the database"
                                + " does not know this subscription. Check its spelling.")
                        .formatted(channel));
            }
        }
        if (!known.contains(channel)) {
            throw new IllegalArgumentException("there is no subscription '%s' (%s)"
                    .formatted(SafeText.of(channel), known.isEmpty() ? "none is known" : String.join(", ", known)));
        }
        return Optional.empty();
    }
}
