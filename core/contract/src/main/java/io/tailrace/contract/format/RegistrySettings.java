package io.tailrace.contract.format;

import java.net.URI;
import java.util.Map;
import java.util.Optional;

/**
 * How to reach a registry.
 *
 * @param authorization the value of the header {@code Authorization}
 * @param ssl Kafka's {@code ssl.*} properties without that prefix, such as {@code truststore.location}
 */
public record RegistrySettings(
        URI url, Optional<? extends Credential> authorization, Map<String, ? extends Credential> ssl) {

    /** A value that may be rotated, and that never prints itself. */
    public interface Credential {
        String current();
    }

    public RegistrySettings {
        ssl = Map.copyOf(ssl);
    }
}
