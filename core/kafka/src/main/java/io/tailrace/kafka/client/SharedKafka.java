package io.tailrace.kafka.client;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka clients that everything in this process shares for one cluster and login. Thread-safe.
 *
 * <p>A part {@linkplain #hold holds} them from its start to its close. Meanwhile {@link KafkaClients#admin(KafkaConfig)}
 * returns handles of one admin client, so that a look-up costs no login, and one reader follows the operations topic.
 * While nothing holds them, each caller gets a client of its own.
 */
public final class SharedKafka {

    private static final Logger LOG = LoggerFactory.getLogger(SharedKafka.class);

    /** The variants of {@link ClientSettings} differ in these, and must still share. */
    private static final Set<String> PER_CALLER = Set.of(
            AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
            AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG,
            AdminClientConfig.METRIC_REPORTER_CLASSES_CONFIG,
            AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG);

    /** Trying can wait for a token, and holds up all callers meanwhile. */
    private static final Duration REPLACEMENT_RETRY = Duration.ofSeconds(30);

    /** Something that exists once for the shared clients, and closes with them. */
    public interface Attachment {
        default void close() {}
    }

    private final KafkaConfig kafka;
    private final Map<Object, Attachment> attachments = new ConcurrentHashMap<>();
    private final StopSignal closed = new StopSignal();
    private final ClientOpening opening = new ClientOpening(this::createFirstAdmin);

    // Written under this lock.
    private volatile @Nullable Admin admin;
    private Map<String, String> adminProperties = Map.of();
    private Deadline nextReplacement = Deadline.after(Duration.ZERO);

    private SharedKafka(KafkaConfig kafka) {
        this.kafka = kafka;
    }

    /**
     * Shares the clients until the result is closed. Connects only when one is used.
     *
     * @param kafka without shortened timeouts, because the first holder's settings are those of the clients
     */
    public static Shared<SharedKafka> hold(KafkaConfig kafka) {
        return Shared.acquire(keyOf(kafka), () -> new SharedKafka(kafka), SharedKafka::close);
    }

    /** Returns a share of the clients; empty if nothing in this process holds them. */
    public static Optional<Shared<SharedKafka>> ifHeld(KafkaConfig kafka) {
        return Shared.ifInUse(keyOf(kafka));
    }

    /**
     * Returns a share of the one producer with these settings, which must not name a transactional id. Only the last
     * share's close waits for pending sends, so a caller that depends on its own must wait for them first.
     */
    public static Shared<LoginRetryingProducer> producer(Map<String, Object> settings) {
        return Shared.acquire(
                Map.copyOf(settings), () -> new LoginRetryingProducer(settings), LoginRetryingProducer::close);
    }

    /** Like {@link #producer(Map)}, with a client id that begins with the name. It is unique, because JMX registers it. */
    public static Shared<LoginRetryingProducer> producer(String name, Map<String, Object> settings) {
        Map<String, Object> named = new HashMap<>(settings);
        named.put(AdminClientConfig.CLIENT_ID_CONFIG, name + "-" + UUID.randomUUID());
        return Shared.acquire(
                List.<Object>of(name, Map.copyOf(settings)),
                () -> new LoginRetryingProducer(named),
                LoginRetryingProducer::close);
    }

    /** The settings of the first holder. */
    public KafkaConfig kafka() {
        return kafka;
    }

    /** Returns the attachment of this type and name, and creates it at the first call. */
    public <T extends Attachment> T attachment(Class<T> type, String name, Supplier<T> create) {
        return type.cast(attachments.computeIfAbsent(List.<Object>of(type, name), _ -> create.get()));
    }

    /** Returns a handle of the shared admin client; empty if nothing holds the clients. */
    static Optional<Admin> sharedAdmin(KafkaConfig kafka) {
        return ifHeld(kafka).map(share -> {
            try {
                share.get().openAdmin();
                return AdminHandle.of(share, kafka);
            } catch (RuntimeException e) {
                share.close();
                throw e;
            }
        });
    }

    /** Returns an admin client that is not shared, and that connects only at its first call. */
    public static Admin separateAdmin(KafkaConfig kafka) {
        return AdminHandle.of(Shared.acquire(new Object(), () -> new SharedKafka(kafka), SharedKafka::close), kafka);
    }

    Admin admin() {
        Admin open = admin;
        return open == null ? openAdmin() : open;
    }

    private Admin openAdmin() {
        if (admin == null) {
            opening.await();
        }
        return currentAdmin();
    }

    /** Runs outside the lock, so that a close does not wait for DNS or the login server. */
    private void createFirstAdmin() {
        Map<String, String> properties = kafka.currentProperties();
        Admin opened = createAdmin();
        synchronized (this) {
            if (!closed.isStopped()) {
                adminProperties = properties;
                admin = opened;
                return;
            }
        }
        opened.close(Duration.ZERO);
    }

    /** Replaces the client after a secret's file has changed, because a user's login plug-in may not read it again. */
    private synchronized Admin currentAdmin() {
        Admin old = admin;
        if (old == null || closed.isStopped()) {
            throw new KafkaException("the admin client is closed");
        }
        Map<String, String> properties = kafka.currentProperties();
        if (properties.equals(adminProperties) || !nextReplacement.isExpired()) {
            return old;
        }
        Admin opened;
        try {
            opened = createAdmin();
        } catch (KafkaErrors.ClientCreationException e) {
            LOG.warn("The admin client keeps its old credentials. {}", e.getMessage());
            nextReplacement = Deadline.after(REPLACEMENT_RETRY);
            return old;
        }
        admin = opened;
        adminProperties = properties;
        Daemons.start("tailrace-admin-close", () -> {
            // A client that is closing fails the next step of each call that has several.
            closed.sleep(ClientSettings.PATIENCE);
            old.close(Duration.ZERO);
        });
        return opened;
    }

    private Admin createAdmin() {
        Map<String, Object> settings = ClientSettings.admin(kafka);
        // The default since 4.0. Without it, a part that starts over would never find brokers with new addresses.
        settings.putIfAbsent(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "rebootstrap");
        return withoutLeaderCache(KafkaClients.admin(settings));
    }

    /**
     * Since 4.0, an admin client remembers the leaders of partitions for good. It then asks for the offsets of a deleted
     * topic until its timeout, and before 4.4 it also waits for a leader that has left the cluster (KAFKA-20673).
     */
    private static Admin withoutLeaderCache(Admin admin) {
        String name = "partitionLeaderCache";
        try {
            Object cache = PrivateFields.get(admin, name);
            if (cache instanceof Map) {
                PrivateFields.set(admin, name, new ForgetfulMap());
            } else {
                PrivateFields.set(cache, "cache", new ForgetfulMap());
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.debug("This admin client has no known cache of leaders", e);
        }
        return admin;
    }

    private static final class ForgetfulMap extends AbstractMap<Object, Object> {

        @Override
        public @Nullable Object put(Object key, Object value) {
            return null;
        }

        @Override
        public Set<Entry<Object, Object>> entrySet() {
            return Map.of().entrySet();
        }
    }

    private static Object keyOf(KafkaConfig kafka) {
        Map<String, String> properties = new HashMap<>(kafka.properties());
        properties.keySet().removeAll(PER_CALLER);
        return new KafkaConfig(kafka.bootstrapServers(), properties, kafka.fromFiles());
    }

    private void close(Duration timeout) {
        synchronized (this) {
            closed.stop();
        }
        try {
            attachments.values().forEach(Attachment::close);
        } finally {
            Optional.ofNullable(admin).ifPresent(client -> client.close(timeout));
        }
    }
}
