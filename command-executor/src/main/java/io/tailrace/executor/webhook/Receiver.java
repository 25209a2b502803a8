package io.tailrace.executor.webhook;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.WebhookConfig;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends the HTTP requests of one webhook, connecting only to validated addresses.
 *
 * <p>The host is resolved for each request, and all its addresses are checked. The request URI contains a checked
 * address, which prevents DNS rebinding; the host name is used for {@code Host}, SNI and certificate verification. Uses
 * HTTP/1.1 without redirects or proxies, and discards response bodies. Thread-safe.
 */
final class Receiver {

    /** The maximum number of addresses tried per request. */
    static final int MOST_ADDRESSES = 3;

    /** How long a response body is drained so that its connection can be reused. */
    private static final Duration BODY = Duration.ofSeconds(5);

    private static final String ALLOWED = "jdk.httpclient.allowRestrictedHeaders";

    private static final String KEPT = "jdk.httpclient.keepalive.timeout";

    /** Load balancers and firewalls silently drop connections after a few idle minutes; Java 17 would keep them for 20. */
    private static final String KEPT_FOR = "30";

    private final URI uri;
    private final WebhookConfig config;
    private final Resolver resolver;
    private final Predicate<InetAddress> isPublic;
    private final HttpClient client;

    @FunctionalInterface
    interface Resolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    /** Thrown when the host resolves to a non-public address that is not allowed. */
    static final class AddressRefused extends Exception {
        private static final long serialVersionUID = 1L;

        AddressRefused(String host, InetAddress address) {
            super(
                    "%s resolves to %s, which is not public; to allow it, set executor.webhooks.<name>.allow-private: true"
                            .formatted(host, address.getHostAddress()));
        }
    }

    /** Thrown when a request was sent but no valid response arrived in time. */
    static final class Unanswered extends IOException {
        private static final long serialVersionUID = 1L;

        /** Uses only the class name of the cause, whose message may quote a secret from the URL. */
        Unanswered(IOException cause) {
            super(cause.getClass().getSimpleName(), cause);
        }
    }

    /** @param tls null for the trust store and key store of the JVM */
    Receiver(WebhookConfig config, Resolver resolver, @Nullable SSLContext tls) {
        this(config, resolver, tls, AddressGuard::isPublic);
    }

    Receiver(WebhookConfig config, Resolver resolver, @Nullable SSLContext tls, Predicate<InetAddress> isPublic) {
        this.isPublic = isPublic;
        this.uri = config.uri();
        this.config = config;
        this.resolver = resolver;
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(config.connectTimeout())
                .followRedirects(HttpClient.Redirect.NEVER)
                .proxy(HttpClient.Builder.NO_PROXY);
        if ("https".equalsIgnoreCase(uri.getScheme())) {
            SSLContext context = tls == null ? defaultTls() : tls;
            builder.sslContext(isAddress(host()) ? context : HostBoundTls.of(context, host()));
        }
        if (!isAddress(host())) {
            // JSSE sends no server name by itself for a host without a dot.
            SSLParameters parameters = new SSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(host())));
            builder.sslParameters(parameters);
        }
        this.client = builder.build();
    }

    /** Not {@link SSLContext#getDefault}, which an application may have replaced. */
    private static SSLContext defaultTls() {
        try {
            return SSLContext.getInstance("Default");
        } catch (GeneralSecurityException unusable) {
            throw new IllegalArgumentException(
                    "TLS cannot be set up (%s); check the javax.net.ssl properties".formatted(unusable.getCause()),
                    unusable);
        }
    }

    /**
     * Allows the {@code Host} header in the JVM's HTTP client, and shortens its keep-alive timeout unless one is set.
     * The client reads these system properties only on first use.
     *
     * @throws StartRefused if the client was already initialized without this permission
     */
    static void allowHost() {
        if (System.getProperty(KEPT) == null) {
            System.setProperty(KEPT, KEPT_FOR);
        }
        String before = System.getProperty(ALLOWED, "");
        if (Stream.of(before.split(",", -1))
                .noneMatch(name -> name.strip().toLowerCase(Locale.ROOT).equals("host"))) {
            System.setProperty(ALLOWED, before.isBlank() ? "host" : before + ",host");
        }
        try {
            HttpRequest.newBuilder().header("Host", "localhost");
        } catch (IllegalArgumentException tooLate) {
            throw new StartRefused(
                    "webhooks must set the Host header, but this JVM's HTTP client was initialized without allowing it; start"
                            + " the JVM with -D" + ALLOWED + "=host");
        }
    }

    /** Returns the host as written in the URL. */
    String host() {
        return Objects.requireNonNull(uri.getHost());
    }

    /**
     * Sends a POST and waits for the response headers. Tries the next address only if connecting failed, because a sent
     * request may have taken effect.
     *
     * @throws Unanswered if the request was sent but got no valid response
     * @throws IOException if connecting failed and nothing was sent
     */
    HttpResponse<Unread> post(byte[] body, Map<String, String> headers)
            throws IOException, InterruptedException, AddressRefused {
        IOException last = new UnknownHostException(host());
        for (InetAddress address : addresses()) {
            try {
                return post(request(address, body, headers));
            } catch (Unanswered sent) {
                throw sent;
            } catch (IOException notConnected) {
                last = notConnected;
            }
        }
        throw last;
    }

    private HttpResponse<Unread> post(HttpRequest request) throws IOException, InterruptedException {
        try {
            return client.send(request, answer -> new Unread(BODY));
        } catch (HttpConnectTimeoutException | ConnectException | SSLHandshakeException notConnected) {
            throw notConnected;
        } catch (HttpTimeoutException late) {
            throw new Unanswered(late);
        } catch (IOException failed) {
            if (failed.getCause() instanceof ProtocolException) {
                throw new Unanswered(failed);
            }
        }
        // Usually the server had closed a pooled connection. Otherwise the idempotency key identifies the duplicate.
        try {
            return client.send(request, answer -> new Unread(BODY));
        } catch (IOException again) {
            // This includes connect failures: the first request may have crashed the receiver.
            throw new Unanswered(again);
        }
    }

    /** @throws IllegalArgumentException if a configured header cannot be sent; the message omits its value */
    void check() {
        HttpRequest.Builder probe = HttpRequest.newBuilder();
        config.headers().forEach((name, value) -> {
            if (value.reveal().chars().anyMatch(c -> c > '~')) {
                // The HTTP client would replace the character with a question mark.
                throw new IllegalArgumentException(
                        "header '%s' cannot be sent: its value has a character beyond ASCII".formatted(name));
            }
            try {
                probe.setHeader(name, value.reveal());
            } catch (IllegalArgumentException refused) {
                throw new IllegalArgumentException("header '%s' cannot be sent".formatted(name));
            }
        });
    }

    private List<InetAddress> addresses() throws UnknownHostException, AddressRefused {
        InetAddress[] all = resolver.resolve(host());
        if (!config.allowPrivate()) {
            for (InetAddress address : all) {
                if (!isPublic.test(address)) {
                    throw new AddressRefused(host(), address);
                }
            }
        }
        return tried(all);
    }

    /** Selects the first addresses, alternating IPv4 and IPv6, because only one family may be reachable. */
    static List<InetAddress> tried(InetAddress... all) {
        List<InetAddress> four =
                Stream.of(all).filter(Inet4Address.class::isInstance).toList();
        List<InetAddress> six =
                Stream.of(all).filter(Inet6Address.class::isInstance).toList();
        return IntStream.range(0, Math.max(four.size(), six.size()))
                .boxed()
                .flatMap(n ->
                        Stream.of(four, six).filter(family -> n < family.size()).map(family -> family.get(n)))
                .limit(MOST_ADDRESSES)
                .toList();
    }

    private HttpRequest request(InetAddress address, byte[] body, Map<String, String> headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(at(address))
                .timeout(config.timeout())
                .header("Host", uri.getPort() < 0 ? host() : host() + ":" + uri.getPort())
                .POST(BodyPublishers.ofByteArray(body));
        headers.forEach(request::setHeader);
        config.headers().forEach((name, value) -> request.setHeader(name, value.reveal()));
        return request.build();
    }

    private URI at(InetAddress address) {
        String plain = address.getHostAddress().replaceFirst("%.*", "");
        String path = uri.getRawPath() == null || uri.getRawPath().isEmpty() ? "/" : uri.getRawPath();
        return URI.create(uri.getScheme() + "://"
                + (plain.indexOf(':') < 0 ? plain : "[" + plain + "]")
                + (uri.getPort() < 0 ? "" : ":" + uri.getPort())
                + path
                + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery()));
    }

    private static boolean isAddress(String host) {
        return host.startsWith("[") || host.matches("[0-9.]+");
    }
}
