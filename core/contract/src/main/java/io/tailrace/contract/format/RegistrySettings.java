package io.tailrace.contract.format;

import io.tailrace.contract.config.Secret;
import java.net.URI;
import java.util.Map;
import java.util.Optional;

/**
 * How to reach a registry.
 *
 * @param authorization the value of the header {@code Authorization}
 * @param ssl Kafka's {@code ssl.*} properties without that prefix, such as {@code truststore.location}
 */
public record RegistrySettings(URI url, Optional<Secret> authorization, Map<String, Secret> ssl) {

    public RegistrySettings {
        ssl = Map.copyOf(ssl);
    }
}
