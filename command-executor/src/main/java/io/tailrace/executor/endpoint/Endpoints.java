package io.tailrace.executor.endpoint;

import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/** Has one {@link Endpoint} for each scheme, host and port, which commands and subscriptions share. Thread-safe. */
public final class Endpoints {

    private final Map<String, Endpoint> byOrigin = new ConcurrentHashMap<>();
    private final LongSupplier nanoTime;

    public Endpoints() {
        this(System::nanoTime);
    }

    public Endpoints(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    public List<Endpoint> all() {
        return List.copyOf(byOrigin.values());
    }

    /** @param url an http or https URL with a host */
    public Endpoint of(URI url) {
        String scheme = url.getScheme().toLowerCase(Locale.ROOT);
        int port = url.getPort() >= 0 ? url.getPort() : scheme.equals("https") ? 443 : 80;
        String origin = "%s://%s:%s".formatted(scheme, url.getHost().toLowerCase(Locale.ROOT), port);
        return byOrigin.computeIfAbsent(origin, _ -> new Endpoint(origin, nanoTime));
    }
}
