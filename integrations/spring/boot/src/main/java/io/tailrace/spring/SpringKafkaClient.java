package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;

/** The connection that Boot gives to one kind of Kafka client. Immutable. */
final class SpringKafkaClient {
    static final String SECURITY = "(ssl|sasl|security)\\..*";

    private static final String PROTOCOL = "security.protocol";
    private static final String LOGIN = "sasl\\.jaas\\.config|ssl\\.keystore\\.(location|key)";

    private final List<String> servers;
    private final @Nullable SslBundle bundle;
    private final Map<String, String> security = new HashMap<>();

    /** Of the properties, only the security settings are used. */
    SpringKafkaClient(
            List<String> servers, @Nullable String protocol, @Nullable SslBundle bundle, Map<String, ?> properties) {
        this.servers = List.copyOf(servers);
        this.bundle = bundle;
        properties.forEach((name, value) -> security.put(name, String.valueOf(value)));
        security.keySet().removeIf(name -> !name.matches(SECURITY));
        if (protocol != null && !protocol.isEmpty()) {
            security.put(PROTOCOL, protocol);
        }
    }

    /**
     * Returns this admin client's connection, with the address or the security of the consumer and the producer if it lacks
     * its own. A client of another cluster gives nothing.
     *
     * @param overridden the names of the client properties in Tailrace's own settings
     */
    SpringKafkaClient completedBy(List<SpringKafkaClient> others, Set<String> overridden, Binder binder) {
        List<String> address = address(binder);
        Set<String> known = new HashSet<>(overridden);
        known.addAll(security.keySet());
        boolean hasLogin = known.stream().anyMatch(name -> name.matches(LOGIN));
        boolean isComplete = overridden.contains(PROTOCOL) || (known.contains(PROTOCOL) && hasLogin);
        List<SpringKafkaClient> offers = others.stream()
                .filter(other -> !isComplete && Set.copyOf(other.servers).equals(Set.copyOf(address)))
                .filter(other ->
                        !known.containsAll(other.security.keySet()) || (bundle == null && other.bundle != null))
                .toList();
        boolean agree = offers.stream().allMatch(offer -> offer.hasSecurityOf(offers.getFirst()));
        if (!agree
                && !known.contains(PROTOCOL)
                && offers.stream().anyMatch(offer -> offer.security.containsKey(PROTOCOL))) {
            throw new StartRefused(
                    "spring.kafka.consumer and spring.kafka.producer have different security settings:"
                            + " set those for Tailrace, with security.protocol, in spring.kafka.admin or tailrace.kafka.properties");
        }
        SpringKafkaClient chosen = agree && !offers.isEmpty() ? offers.getFirst() : this;
        Map<String, String> merged = new HashMap<>(security);
        merged.putAll(chosen.security);
        return new SpringKafkaClient(address, null, bundle == null ? chosen.bundle : bundle, merged);
    }

    private boolean hasSecurityOf(SpringKafkaClient other) {
        return security.equals(other.security) && Objects.equals(bundle, other.bundle);
    }

    /** Boot's objects do not tell a configured address from the default one. */
    private List<String> address(Binder binder) {
        List<List<String>> given = Stream.of("consumer.", "producer.")
                .map(client -> serversOf(client, binder))
                .filter(list -> !list.isEmpty())
                .toList();
        if (given.isEmpty() || !serversOf("", binder).isEmpty()) {
            return servers;
        }
        if (given.stream().map(Set::copyOf).distinct().count() > 1) {
            throw new StartRefused("spring.kafka.consumer and spring.kafka.producer have different bootstrap-servers:"
                    + " set spring.kafka.bootstrap-servers to those of Tailrace's cluster");
        }
        return given.getFirst();
    }

    private static List<String> serversOf(String client, Binder binder) {
        return binder.bind("spring.kafka." + client + "bootstrap-servers", Bindable.listOf(String.class))
                .orElseGet(List::of);
    }

    List<String> servers() {
        return servers;
    }

    Map<String, String> properties() {
        Map<String, String> properties = new HashMap<>(security);
        if (bundle != null) {
            properties.keySet().removeIf(name -> name.matches("ssl\\.(key|keystore|truststore)\\..*"));
            properties.putAll(BundleSslEngineFactory.propertiesFor(bundle));
        }
        return properties;
    }
}
