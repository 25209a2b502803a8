package io.tailrace.kafka.client;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;

/**
 * Factory for all of Tailrace's Kafka producers, consumers and admin clients. Callers base their settings on {@link
 * ClientSettings} and close the client.
 */
public final class KafkaClients {

    /** After a refused login an admin client fails every call until its metadata expire. */
    private static final int LOGIN_RETRY_MILLIS = 5000;

    private KafkaClients() {}

    /** Returns a handle of the process's {@linkplain SharedKafka shared} client, or a new client if no part runs. */
    public static Admin admin(KafkaConfig kafka) {
        return SharedKafka.sharedAdmin(kafka).orElseGet(() -> admin(ClientSettings.admin(kafka)));
    }

    /** Creates a client that is not shared. */
    public static Admin admin(Map<String, Object> settings) {
        Map<String, Object> effective = new HashMap<>(settings);
        if (!KafkaSecurityValidator.protocol(settings).equals("PLAINTEXT")) {
            effective.put(AdminClientConfig.METADATA_MAX_AGE_CONFIG, LOGIN_RETRY_MILLIS);
        }
        KafkaTimeouts.limitAdminConnections(effective);
        Admin admin = create(effective, Admin::create);
        RefusedLogins.install(settings, admin, "client");
        return admin;
    }

    public static KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
        return create(settings, ByteProducer::new);
    }

    public static KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        return create(settings, ByteConsumer::new);
    }

    /** Calls a client's constructor, and explains its failure without secrets. */
    public static <T> T create(Map<String, Object> settings, Function<Map<String, Object>, T> constructor) {
        try {
            return constructor.apply(settings);
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException failed) {
            throw KafkaErrors.creationFailure(failed, settings);
        }
    }

    /** The base class for a consumer that overrides methods. */
    public static class ByteConsumer extends KafkaConsumer<byte[], byte[]> {

        private final PollLimit limit;

        protected ByteConsumer(Map<String, Object> settings) {
            this(settings, new ByteArrayDeserializer());
        }

        ByteConsumer(Map<String, Object> settings, Deserializer<byte[]> keys) {
            this(settings, keys, new PollLimit());
        }

        private ByteConsumer(Map<String, Object> settings, Deserializer<byte[]> keys, PollLimit limit) {
            super(KafkaTimeouts.forConsumer(settings), keys, limit);
            this.limit = limit;
            RefusedLogins.install(settings, this, "delegate", "client", "client");
            if (settings.get(ConsumerConfig.GROUP_ID_CONFIG) != null) {
                KeptMetadata.install(this);
            }
        }

        @Override
        public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
            Set<TopicPartition> pausedByLimit = new HashSet<>();
            limit.beginPoll(() -> {
                pausedByLimit.addAll(super.assignment());
                pausedByLimit.removeAll(super.paused());
                super.pause(pausedByLimit);
            });
            try {
                return super.poll(timeout);
            } finally {
                // A poll that has records returns them without another rebalance, so these are still assigned.
                if (!pausedByLimit.isEmpty()) {
                    super.resume(pausedByLimit);
                }
            }
        }

        /**
         * Closes on another thread, because a stop may interrupt this one at any time, and Kafka would then log an error and
         * throw. A thread that is already interrupted does not wait for the brokers. The interrupt stays set.
         */
        @Override
        @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
        public void close(Duration timeout) {
            Duration wait = Thread.currentThread().isInterrupted() ? Duration.ZERO : timeout;
            try {
                CompletableFuture.runAsync(
                                () -> super.close(wait), task -> Daemons.start("tailrace-consumer-close", task))
                        .join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
    }
}
