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
 * Whom a webhook speaks to. The name is resolved for each request, all of its addresses are looked at, and the connection goes to one of those
 * that were: the request's URI has the address, the name stands in {@code Host}, in the TLS server name, and is what the certificate is checked
 * against. So a name that resolves to something else a moment later leads nowhere else. HTTP/1.1; no redirects, no proxies; nothing of an answer is
 * read but its status and headers. Thread-safe.
 */
final class Receiver {

    /** Of a name with more addresses than that these are tried. */
    static final int MOST_ADDRESSES = 3;

    /** For a body that nobody reads, to end by itself: then its connection serves the next request. */
    private static final Duration BODY = Duration.ofSeconds(5);

    private static final String ALLOWED = "jdk.httpclient.allowRestrictedHeaders";

    private static final String KEPT = "jdk.httpclient.keepalive.timeout";

    /** Seconds. Load balancers and firewalls forget a connection that is idle for some minutes, and say nothing; Java 17 would keep it for 20. */
    private static final String KEPT_FOR = "30";

    private final URI uri;
    private final WebhookConfig config;
    private final Resolver resolver;
    private final Predicate<InetAddress> isPublic;
    private final HttpClient client;

    /** Names to addresses. */
    @FunctionalInterface
    interface Resolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    /** An address that no request is sent to. */
    static final class AddressRefused extends Exception {
        private static final long serialVersionUID = 1L;

        AddressRefused(String host, InetAddress address) {
            super("%s resolves to %s, which is not public; executor.webhooks.<name>.allow-private: true lets it pass"
                    .formatted(host, address.getHostAddress()));
        }
    }

    /** A request was sent, and no valid answer came in time. */
    static final class Unanswered extends IOException {
        private static final long serialVersionUID = 1L;

        /** Its message has the kind of the cause alone: that of the cause may quote what is secret of the address. */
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
     * Makes the JVM's HTTP client take a {@code Host} from us, which it refuses unless it is told otherwise before its first use; and keep idle
     * connections for a short time only, unless somebody has said for how long.
     *
     * @throws StartRefused when it was used before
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
                    "webhooks must state the host of a request, and this JVM's HTTP client was used before it could be told so: start the"
                            + " JVM with -D" + ALLOWED + "=host");
        }
    }

    /** As people know it. */
    String host() {
        return Objects.requireNonNull(uri.getHost());
    }

    /**
     * Posts, and waits for the status of the answer. Another address is tried only if there was no connection to the one before: a request that was sent
     * may have had its effect.
     *
     * @throws Unanswered if the request was sent
     * @throws IOException if there was no connection, and so nothing was sent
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
        // A connection that was kept open had been closed at the other end, mostly. If not, its key tells the receiver.
        try {
            return client.send(request, answer -> new Unread(BODY));
        } catch (IOException again) {
            // Also if there is no connection now: the first request may be what ended the receiver.
            throw new Unanswered(again);
        }
    }

    /** @throws IllegalArgumentException if a configured header cannot be sent; names the header and not its value */
    void check() {
        HttpRequest.Builder probe = HttpRequest.newBuilder();
        config.headers().forEach((name, value) -> {
            if (value.reveal().chars().anyMatch(c -> c > '~')) {
                // Java would send a question mark in its place.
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

    /** The first ones, of each family in turn: this machine may have only one of the two. */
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

    /** Such a host is its own address. */
    private static boolean isAddress(String host) {
        return host.startsWith("[") || host.matches("[0-9.]+");
    }
}
