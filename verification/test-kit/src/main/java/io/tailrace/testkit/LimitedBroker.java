package io.tailrace.testkit;

import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.jspecify.annotations.Nullable;

/**
 * A broker in this JVM that imitates the limits of a hosted cluster on logins and on compacted partitions. It starts
 * without limits. Clients log in with SASL/PLAIN, and a refused login looks to them like a wrong password. Thread-safe.
 */
public final class LimitedBroker implements AutoCloseable {

    /** The password of every user. */
    public static final String PASSWORD = "s3cret";

    private static final String ADDRESS_PROPERTY = "limited.address";

    /** Kafka creates the plug-ins itself, so they find their limits by the broker's address. */
    private static final Map<String, Limits> LIMITS = new ConcurrentHashMap<>();

    private final String address = "127.0.0.1:" + LocalPorts.findFree();
    private final Limits limits = new Limits();
    private final EmbeddedBroker broker;

    private LimitedBroker() {
        LIMITS.put(address, limits);
        broker = EmbeddedBroker.builder()
                .setting("listeners", "SASL://" + address)
                .setting("advertised.listeners", "SASL://" + address)
                .setting("listener.security.protocol.map", "SASL:SASL_PLAINTEXT")
                .setting("sasl.enabled.mechanisms", "PLAIN")
                .setting(
                        "listener.name.sasl.plain.sasl.jaas.config",
                        "%s required address=\"%s\";".formatted(PlainLoginModule.class.getName(), address))
                .setting("listener.name.sasl.plain.sasl.server.callback.handler.class", LoginCheck.class.getName())
                .setting("create.topic.policy.class.name", TopicCheck.class.getName())
                .setting(ADDRESS_PROPERTY, address)
                .start();
    }

    public static LimitedBroker start() {
        return new LimitedBroker();
    }

    /** The listener that requires a login. */
    public String bootstrapServers() {
        return address;
    }

    /** A listener without logins, and so without their limit. */
    public String plainBootstrapServers() {
        return broker.bootstrapServers();
    }

    /** A new administrative client that needs no login; the caller closes it. */
    public Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", plainBootstrapServers()));
    }

    /** The client properties of a login. Any user is accepted with {@link #PASSWORD}. */
    public static Map<String, String> login(String user, String password) {
        return Map.of(
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "%s required username=\"%s\" password=\"%s\";"
                        .formatted(PlainLoginModule.class.getName(), user, password));
    }

    /**
     * Admits {@code burst} logins at once, and then {@code perSecond}. Refused logins do not count against the limit. The
     * login after the first burst is always refused, so that clients on a slow machine meet the limit too.
     */
    public LimitedBroker limitLogins(int perSecond, int burst) {
        LoginRate rate = new LoginRate(perSecond, burst);
        return refuseLogins(number -> number == burst + 1 || !rate.tryAdmit());
    }

    /** Replaces the limit on logins by a condition on their number, which counts from 1 after this call. */
    public LimitedBroker refuseLogins(IntPredicate isRefused) {
        synchronized (limits) {
            limits.isRefused = isRefused;
            limits.logins = 0;
            limits.refusedLogins = 0;
        }
        return this;
    }

    public int refusedLogins() {
        synchronized (limits) {
            return limits.refusedLogins;
        }
    }

    /**
     * Refuses a topic that would raise the compacted partitions above the limit. Kafka tells a policy neither of dry runs nor
     * of deletions, so a name counts with the partitions that were last allowed for it, even if no such topic exists.
     */
    public LimitedBroker limitCompactedPartitions(int limit) {
        synchronized (limits) {
            limits.maxCompacted = limit;
        }
        return this;
    }

    @Override
    public void close() {
        broker.close();
        LIMITS.remove(address);
    }

    private static Limits limitsOf(@Nullable Object address) {
        return Objects.requireNonNull(LIMITS.get(String.valueOf(address)));
    }

    /** Guarded by itself. */
    private static final class Limits {
        private final Map<String, Integer> compacted = new HashMap<>();
        private int maxCompacted = Integer.MAX_VALUE;
        private IntPredicate isRefused = _ -> false;
        private int logins;
        private int refusedLogins;

        synchronized boolean admitsLogin() {
            boolean refused = isRefused.test(++logins);
            refusedLogins += refused ? 1 : 0;
            return !refused;
        }

        synchronized void addCompacted(String topic, int partitions) {
            int others =
                    compacted.values().stream().mapToInt(Integer::intValue).sum() - compacted.getOrDefault(topic, 0);
            if (partitions > maxCompacted - others) {
                throw new PolicyViolationException(
                        "The cluster allows at most " + maxCompacted + " partitions of compacted topics");
            }
            compacted.put(topic, partitions);
        }
    }

    /** A token bucket. Not thread-safe. */
    private static final class LoginRate {
        private final int perSecond;
        private final int burst;
        private double available;
        private long lastNanos = System.nanoTime();

        LoginRate(int perSecond, int burst) {
            this.perSecond = perSecond;
            this.burst = burst;
            this.available = burst;
        }

        boolean tryAdmit() {
            long now = System.nanoTime();
            available = Math.min(burst, available + (now - lastNanos) / 1e9 * perSecond);
            lastNanos = now;
            if (available < 1) {
                return false;
            }
            available--;
            return true;
        }
    }

    /** The broker's plug-in for logins. */
    public static final class LoginCheck implements AuthenticateCallbackHandler {
        private volatile Limits limits = new Limits();

        @Override
        public void configure(Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {
            limits = limitsOf(entries.getFirst().getOptions().get("address"));
        }

        @Override
        public void handle(Callback[] callbacks) {
            for (Callback callback : callbacks) {
                if (callback instanceof PlainAuthenticateCallback login) {
                    login.authenticated(limits.admitsLogin() && PASSWORD.equals(new String(login.password())));
                }
            }
        }

        @Override
        public void close() {}
    }

    /** The broker's plug-in for new topics. */
    public static final class TopicCheck implements CreateTopicPolicy {
        private volatile Limits limits = new Limits();

        @Override
        public void configure(Map<String, ?> settings) {
            limits = limitsOf(settings.get(ADDRESS_PROPERTY));
        }

        @Override
        public void validate(RequestMetadata request) {
            String cleanup = request.configs().getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "");
            if (!request.topic().startsWith("__") && cleanup.contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
                Integer partitions = request.numPartitions();
                limits.addCompacted(
                        request.topic(),
                        partitions == null ? request.replicasAssignments().size() : partitions);
            }
        }

        @Override
        public void close() {}
    }
}
