package io.tailrace.kafka.client;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.Selectable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits out the refusals of one SASL login at one cluster, for all clients of this process. Thread-safe.
 *
 * <p>A broker that limits logins reports the excess like a wrong password, and Kafka's clients then fail their calls, some
 * for good. This class logs the first refusal at once, but shows it to the client as a closed connection, which the client
 * opens again with its usual backoff. Only when no client has logged in for some seconds do the refusals reach the callers.
 *
 * <p>That needs a private field. With a client that lacks it, every refusal reaches the caller, and the parts repeat their
 * step.
 */
public final class RefusedLogins {

    private static final Logger LOG = LoggerFactory.getLogger(RefusedLogins.class);

    /** A wrong password ends a start or a verb after this time. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** Amazon MSK's words for its limit, which cannot mean a wrong password. */
    private static final String KNOWN_LIMIT = "Too many connects";

    /** A refusal after such a pause begins a new series. It also limits the wait for a known limit. */
    private static final Duration SERIES_GAP = Duration.ofMinutes(1);

    private static final Map<Object, RefusedLogins> BY_LOGIN = new ConcurrentHashMap<>();

    // Guarded by this.
    private boolean hasLoggedIn;
    private @Nullable Deadline patience;
    private Deadline series = Deadline.after(Duration.ZERO);
    private String reason = "";

    private RefusedLogins() {}

    /** Whether the error is a refusal of a login that this process has already used, and so may pass by itself. */
    public static boolean mayPass(Throwable error, KafkaConfig kafka) {
        return FailureKinds.hasCause(error, SaslAuthenticationException.class)
                && (isKnownLimit(error) || of(ClientSettings.admin(kafka)).hasLoggedIn());
    }

    /** Returns the cause and the fix if the latest login was refused. A call with a short limit only times out then. */
    public static Optional<String> latest(KafkaConfig kafka) {
        return of(ClientSettings.admin(kafka)).latest();
    }

    static boolean isKnownLimit(Throwable error) {
        return KafkaErrors.rootMessage(error).contains(KNOWN_LIMIT);
    }

    /**
     * Takes over the refusals of a new client. A refusal that has come before this call reaches the caller, but brokers
     * delay theirs by 100 ms.
     *
     * @param path the fields that lead from the client to its {@code NetworkClient}
     */
    static void install(Map<String, Object> settings, Object client, String... path) {
        if (!KafkaSecurityValidator.protocol(settings).startsWith("SASL")) {
            return;
        }
        try {
            Object network = PrivateFields.get(client, path);
            Connections connections =
                    new Connections((Selectable) PrivateFields.get(network, "selector"), of(settings), settings);
            PrivateFields.set(
                    network,
                    "selector",
                    Proxy.newProxyInstance(
                            Selectable.class.getClassLoader(), new Class<?>[] {Selectable.class}, connections));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.debug("This client does not wait out a refused login", e);
        }
    }

    /** Keeps only a hash of the secret. */
    private static RefusedLogins of(Map<String, Object> settings) {
        Object key = List.<Object>of(
                String.valueOf(settings.get(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG)),
                Objects.hashCode(settings.get(KafkaSecurityValidator.JAAS)));
        return BY_LOGIN.computeIfAbsent(key, _ -> new RefusedLogins());
    }

    private synchronized boolean hasLoggedIn() {
        return hasLoggedIn;
    }

    private synchronized Optional<String> latest() {
        return patience == null || series.isExpired() ? Optional.empty() : Optional.of(reason);
    }

    private synchronized void onLogin() {
        hasLoggedIn = true;
        patience = null;
    }

    /** Returns whether the client is to try again by itself. */
    private synchronized boolean onRefusal(SaslAuthenticationException refusal, Map<String, Object> settings) {
        reason = KafkaErrors.maskSecrets(KafkaErrors.rootMessage(refusal), settings) + KafkaErrors.advice(refusal);
        if (series.isExpired()) {
            patience = null;
            LOG.warn("Kafka has refused a login, which is tried again: {}", reason);
        }
        series = Deadline.after(SERIES_GAP);
        if (patience == null) {
            patience = Deadline.after(isKnownLimit(refusal) ? SERIES_GAP : PATIENCE);
        }
        return !patience.isExpired();
    }

    /** Stands between one client and its connections. The client calls it from one thread at a time, except to wake it. */
    private static final class Connections implements InvocationHandler {

        private final Selectable selector;
        private final RefusedLogins logins;
        private final Map<String, Object> settings;
        private final Set<String> loggingIn = new HashSet<>();

        Connections(Selectable selector, RefusedLogins logins, Map<String, Object> settings) {
            this.selector = selector;
            this.logins = logins;
            this.settings = settings;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            Object result;
            try {
                result = method.invoke(selector, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
            if (method.getName().equals("disconnected")) {
                afterPoll();
            }
            return result;
        }

        /** The client asks for the closed connections once after each poll. */
        private void afterPoll() {
            loggingIn.addAll(selector.connected());
            if (loggingIn.removeIf(selector::isChannelReady)) {
                logins.onLogin();
            }
            selector.disconnected()
                    .replaceAll((_, state) -> state.exception() instanceof SaslAuthenticationException refusal
                                    && logins.onRefusal(refusal, settings)
                            ? ChannelState.LOCAL_CLOSE
                            : state);
        }
    }
}
