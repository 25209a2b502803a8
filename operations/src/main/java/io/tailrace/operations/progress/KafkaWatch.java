package io.tailrace.operations.progress;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.TopicRisks;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.inbound.InboundTopics;
import io.tailrace.postgres.SubscriptionStartTable;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Reads pipeline status from Kafka repeatedly and cheaply: it shares an admin client and skips unchanged topics. Calls
 * throw {@link OperationFailedException} if Kafka fails. Thread-safe.
 */
public final class KafkaWatch implements AutoCloseable {

    /** An unused watch holds no connection after this time, and the next client reads rotated credentials. */
    private static final Duration CLIENT_LIFETIME = Duration.ofMinutes(1);

    /** End offsets do not show that records were deleted from the start of a topic. */
    private static final Duration MAX_REUSE = Duration.ofMinutes(1);

    private final TailraceConfig config;
    private final KafkaConfig kafka;
    private final Clock clock;
    private final ScheduledExecutorService timer = Daemons.timer("tailrace-kafka-watch", 1);
    private @Nullable Client current;

    /** Being the current client counts as one use. */
    private static final class Client {
        private final Admin admin;
        private final AtomicInteger uses = new AtomicInteger(1);

        Client(Admin admin) {
            this.admin = admin;
        }

        void release() {
            if (uses.decrementAndGet() == 0) {
                admin.close(Duration.ZERO);
            }
        }
    }

    private record Version(Set<Uuid> topicIds, Map<TopicPartition, Long> ends) {}

    private record Result<T>(T value, Version version, Instant expiresAt) {}

    /** Does not connect yet. */
    public KafkaWatch(TailraceConfig config, Clock clock) {
        this.config = config;
        this.kafka = KafkaProgress.withTimeouts(config);
        this.clock = clock;
    }

    public KafkaProgress progress() {
        return progress(config);
    }

    /** @param current the same configuration with other subscriptions */
    public KafkaProgress progress(TailraceConfig current) {
        return call(admin -> KafkaProgress.read(current, admin, clock));
    }

    /** Returns the state and the lag of the topics that a source receives. */
    public List<InboundTopic> inbound(SourceConfig source, OperatorDatabase database) {
        return call(admin -> new InboundTopics(config.of(source), database).read(admin, KafkaProgress.MAX_AGE, clock));
    }

    /**
     * Returns the subscriptions that have a start in the database, but no running executor.
     *
     * @param except those to leave out
     */
    public List<IdleSubscription> idleSubscriptions(
            SourceConfig source, OperatorDatabase database, List<String> except) {
        List<SubscriptionStartTable.Start> starts = database.call("reading the subscriptions' starts", connection -> {
            SubscriptionStartTable table = new SubscriptionStartTable(connection, source.tables());
            return table.isReadable() ? table.read() : List.of();
        });
        List<String> names = starts.stream()
                .map(SubscriptionStartTable.Start::subscription)
                .distinct()
                .filter(name -> !except.contains(name))
                .toList();
        Function<String, String> group = name -> config.namespace().executorGroup(name, source.name());
        Set<String> idleGroups = names.isEmpty()
                ? Set.of()
                : call(admin -> AdminCalls.knownToBeIdle(
                        admin, names.stream().map(group).toList()));
        List<String> idle = names.stream()
                .filter(name -> idleGroups.contains(group.apply(name)))
                .toList();
        return idle.isEmpty()
                ? List.of()
                : database.call(
                        "counting rows of idle subscriptions",
                        connection -> IdleSubscription.count(connection, source.tables(), idle));
    }

    /** Returns the {@link TopicRisks} that upkeep has found last. */
    public List<String> storedTopicRisks() {
        return call(_ -> TopicRisks.stored(config.with(kafka)));
    }

    /**
     * Returns a read that gives its last result again while the topics have no new record.
     *
     * @param read must read the topics up to their high watermarks
     * @param isReusable false for a result that changes with time alone
     */
    public <T> Supplier<T> onChange(List<String> topics, Supplier<T> read, Predicate<T> isReusable) {
        AtomicReference<Optional<Result<T>>> last = new AtomicReference<>(Optional.empty());
        return () -> {
            // Taken first, so that a record that arrives during the read causes another.
            Optional<Version> version = call(admin -> version(admin, topics));
            Instant now = clock.instant();
            return last.get()
                    .filter(result -> version.equals(Optional.of(result.version())) && now.isBefore(result.expiresAt()))
                    .map(Result::value)
                    .filter(isReusable)
                    .orElseGet(() -> {
                        T value = read.get();
                        last.set(version.map(seen -> new Result<>(value, seen, now.plus(MAX_REUSE))));
                        return value;
                    });
        };
    }

    /** Returns empty if a topic is missing. */
    private static Optional<Version> version(Admin admin, List<String> topics) {
        Set<Uuid> ids = new HashSet<>();
        List<TopicPartition> partitions = new ArrayList<>();
        AdminCalls.describeExisting(admin, topics).forEach((topic, found) -> {
            ids.add(found.topicId());
            found.partitions().forEach(each -> partitions.add(new TopicPartition(topic, each.partition())));
        });
        return ids.size() < topics.size()
                ? Optional.empty()
                : Optional.of(new Version(ids, AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest())));
    }

    private <T> T call(Function<Admin, T> work) {
        try {
            Client client = acquire();
            try {
                return work.apply(client.admin);
            } catch (KafkaException e) {
                retire(client);
                throw e;
            } finally {
                client.release();
            }
        } catch (KafkaException e) {
            throw new OperationFailedException(KafkaErrors.describe(e, kafka));
        }
    }

    private synchronized Client acquire() {
        if (timer.isShutdown()) {
            throw new OperationFailedException("cannot read the status: the connection to Kafka is closed");
        }
        Client client = current == null ? connect() : current;
        client.uses.incrementAndGet();
        current = client;
        return client;
    }

    private Client connect() {
        Client client = new Client(KafkaClients.admin(kafka));
        var _ = timer.schedule(() -> retire(client), CLIENT_LIFETIME.toSeconds(), TimeUnit.SECONDS);
        return client;
    }

    private synchronized void retire(Client client) {
        if (client.equals(current)) {
            current = null;
            client.release();
        }
    }

    @Override
    public synchronized void close() {
        timer.shutdownNow();
        Optional.ofNullable(current).ifPresent(this::retire);
    }
}
