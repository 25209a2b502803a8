package io.tailrace.contract.format;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How to reach a registry.
 *
 * @param urls the addresses of one registry; at least one
 * @param authorization the value of the header {@code Authorization}, or a key and its secret with a colon between them
 * @param headers further headers of each request
 * @param ssl Kafka's {@code ssl.*} properties without that prefix, such as {@code truststore.location}
 */
public record RegistrySettings(
        List<URI> urls,
        Optional<? extends Credential> authorization,
        Map<String, ? extends Credential> headers,
        Map<String, ? extends Credential> ssl) {

    /** A value that may be rotated, and that never prints itself. */
    public interface Credential {
        String current();
    }

    public RegistrySettings {
        urls = List.copyOf(urls);
        headers = Map.copyOf(headers);
        ssl = Map.copyOf(ssl);
    }

    public RegistrySettings(
            URI url, Optional<? extends Credential> authorization, Map<String, ? extends Credential> ssl) {
        this(List.of(url), authorization, Map.of(), ssl);
    }

    /** Returns the first address, under which the registry's ids are remembered. */
    public URI url() {
        return urls.getFirst();
    }
}
