package io.tailrace.executor.webhook;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.executor.run.RequestAbandoned;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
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
 * HTTP/1.1 without redirects or proxies. Thread-safe.
 */
final class WebhookClient {

    /** The maximum number of addresses tried per request. */
    static final int MAX_ADDRESSES = 3;

    /** How long the body of a response is read, unless the request's limit ends sooner. */
    private static final Duration BODY_TIMEOUT = Duration.ofSeconds(5);

    /** Bounds the connections that a receiver can keep open with slow bodies, beyond those of the workers. */
    static final int MAX_BACKGROUND_DRAINS = 256;

    /** A pooled connection that the server has closed fails at once. A request that fails later has probably run. */
    private static final Duration RESEND_WINDOW = Duration.ofSeconds(1);

    private static final String RESTRICTED_HEADERS_PROPERTY = "jdk.httpclient.allowRestrictedHeaders";

    private final URI uri;
    private final WebhookConfig config;
    private final HostResolver resolver;
    private final Predicate<InetAddress> isPublic;
    private final Duration resendWindow;
    private final HttpClient client;
    private final Semaphore backgroundDrains = new Semaphore(MAX_BACKGROUND_DRAINS);

    @FunctionalInterface
    interface HostResolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    /** Thrown when the host resolves to a non-public address that is not allowed. */
    static final class NonPublicAddressException extends Exception {
        private static final long serialVersionUID = 1L;

        private final String address;

        NonPublicAddressException(String host, InetAddress address) {
            super("%s resolves to %s, which is not public".formatted(host, address.getHostAddress()));
            this.address = address.getHostAddress();
        }

        String address() {
            return address;
        }
    }

    /** Thrown when a request was sent but no valid response arrived in time. */
    static final class NoResponseException extends IOException {
        private static final long serialVersionUID = 1L;

        private final transient RequestTime time;

        NoResponseException(IOException cause, RequestTime time) {
            this(NetworkFailure.describe(cause), cause, time);
        }

        NoResponseException(String problem, IOException cause, RequestTime time) {
            super(problem, cause);
            this.time = time;
        }

        RequestTime time() {
            return time;
        }
    }

    /** @param tls null for the trust store and key store of the JVM */
    WebhookClient(WebhookConfig config, HostResolver resolver, @Nullable SSLContext tls) {
        this(config, resolver, tls, AddressGuard::isPublic, RESEND_WINDOW);
    }

    WebhookClient(
            WebhookConfig config,
            HostResolver resolver,
            @Nullable SSLContext tls,
            Predicate<InetAddress> isPublic,
            Duration resendWindow) {
        this.resendWindow = resendWindow;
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
            builder.sslContext(isIpLiteral(host()) ? context : HostBoundSslContext.of(context, host()));
        }
        if (!isIpLiteral(host())) {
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
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "TLS cannot be set up (%s); check the javax.net.ssl properties".formatted(e.getCause()), e);
        }
    }

    /** Allows the {@code Host} header in the JVM's HTTP client, which reads that system property only on first use. */
    static void setSystemProperties() {
        String allowedHeaders = System.getProperty(RESTRICTED_HEADERS_PROPERTY, "");
        if (Stream.of(allowedHeaders.split(",", -1))
                .noneMatch(name -> name.strip().toLowerCase(Locale.ROOT).equals("host"))) {
            System.setProperty(
                    RESTRICTED_HEADERS_PROPERTY, allowedHeaders.isBlank() ? "host" : allowedHeaders + ",host");
        }
    }

    /** @throws StartRefused if the JVM's HTTP client was initialized before {@link #setSystemProperties} */
    static void configureHttpClient() {
        setSystemProperties();
        try {
            HttpRequest.newBuilder().header("Host", "localhost");
        } catch (IllegalArgumentException _) {
            throw new StartRefused(
                    "webhooks must set the Host header, but this JVM's HTTP client was initialized without allowing it; start"
                            + " the JVM with -D" + RESTRICTED_HEADERS_PROPERTY + "=host");
        }
    }

    /** Returns the host as written in the URL. */
    String host() {
        return Objects.requireNonNull(uri.getHost());
    }

    /**
     * Sends a POST and waits for the response headers. Tries the next address only if connecting failed, because a sent
     * request may have taken effect. The caller must await or discard the body.
     *
     * @param onOverdue runs when the timeout has passed; the wait then goes on until {@link RequestTime#limitOf}
     * @throws RequestAbandoned if the thread was interrupted after the request may have been sent
     * @throws NoResponseException if the request was sent but got no valid response
     * @throws IOException if connecting failed and nothing was sent
     */
    Answer post(byte[] body, Map<String, String> headers, Runnable onOverdue)
            throws IOException, InterruptedException, NonPublicAddressException {
        IOException lastError = new UnknownHostException(host());
        for (InetAddress address : resolveAddresses()) {
            try {
                return new Exchange(buildRequest(address, body, headers), onOverdue).run();
            } catch (NoResponseException e) {
                throw e;
            } catch (IOException connectError) {
                lastError = connectError;
            }
        }
        throw lastError;
    }

    /** One request to one address. */
    private final class Exchange {

        private final HttpRequest request;
        private final Runnable onOverdue;
        private final Duration longest = RequestTime.limitOf(config.timeout());
        private final Deadline limit = Deadline.after(longest);
        private final Deadline timeout = Deadline.after(config.timeout());

        Exchange(HttpRequest request, Runnable onOverdue) {
            this.request = request;
            this.onOverdue = onOverdue;
        }

        Answer run() throws IOException, InterruptedException {
            Deadline window = Deadline.after(resendWindow);
            try {
                return send();
            } catch (HttpConnectTimeoutException | ConnectException | SSLHandshakeException connectError) {
                throw connectError;
            } catch (HttpTimeoutException e) {
                throw new NoResponseException(e, time());
            } catch (IOException failed) {
                if (NetworkFailure.isPortWithoutTls(failed)) {
                    throw failed;
                }
                if (NetworkFailure.isInvalidAnswer(failed) || window.isExpired()) {
                    throw new NoResponseException(failed, time());
                }
                return resend(failed);
            }
        }

        /** Usually the server had closed a pooled connection. Otherwise the idempotency key identifies the duplicate. */
        private Answer resend(IOException first) throws NoResponseException, InterruptedException {
            try {
                return send();
            } catch (ConnectException again) {
                // The first request may have crashed the endpoint.
                throw new NoResponseException(
                        NetworkFailure.describe(first) + ", then " + NetworkFailure.describe(again), again, time());
            } catch (IOException again) {
                throw new NoResponseException(again, time());
            }
        }

        private Answer send() throws IOException, InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted before the request was sent");
            }
            AtomicReference<Answer> begun = new AtomicReference<>();
            CompletableFuture<CompletableFuture<?>> sent = new CompletableFuture<>();
            CompletableFuture<HttpResponse<AnswerBody>> response = client.sendAsync(request, head -> {
                AnswerBody body = new AnswerBody(bodyTimeout(), backgroundDrains, () -> completeEarly(sent));
                begun.set(new Answer(head.statusCode(), head.headers(), body, request, time()));
                return body;
            });
            sent.complete(response);
            try {
                await(response);
                return Objects.requireNonNull(begun.get());
            } catch (InterruptedException _) {
                response.cancel(true);
                throw new RequestAbandoned(limit);
            } catch (ExecutionException e) {
                // The client keeps a connection and its buffers for ever after headers that it cannot parse. Cancelling
                // closes it, but only through a future that is not completed. HttpClient.send offers no such future.
                response.newIncompleteFuture().cancel(true);
                IOException failure = e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
                return withoutBody(begun.get(), failure);
            }
        }

        /**
         * Completes the future of {@code sendAsync} before the client does. The client would do it in the common pool,
         * which the application may keep busy. For a future that is already complete, it submits no task.
         *
         * @param sent yields that future, because the answer can arrive before {@code sendAsync} has returned
         */
        private static CompletionStage<?> completeEarly(CompletableFuture<CompletableFuture<?>> sent) {
            return sent.thenAccept(response -> response.complete(null));
        }

        private void await(CompletableFuture<?> response) throws InterruptedException, ExecutionException {
            try {
                response.get(timeout.remainingNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException _) {
                onOverdue.run();
                response.get();
            }
        }

        /** The status decides, whatever is wrong with the framing of the body. */
        private Answer withoutBody(@Nullable Answer begun, IOException failure) throws IOException {
            if (begun == null && !NetworkFailure.isNoContentWithBody(failure)) {
                throw failure;
            }
            // The client shows nothing of a 204 that announces a body.
            Answer answer = begun != null ? begun : noContent();
            answer.body().onError(failure);
            return answer;
        }

        private Answer noContent() {
            HttpHeaders none = HttpHeaders.of(Map.of(), (_, _) -> true);
            return new Answer(204, none, new AnswerBody(bodyTimeout(), backgroundDrains), request, time());
        }

        private Duration bodyTimeout() {
            return Collections.min(List.of(BODY_TIMEOUT, limit.remaining()));
        }

        private RequestTime time() {
            return new RequestTime(longest.minus(limit.remaining()), limit);
        }
    }

    /** @throws IllegalArgumentException if a configured header cannot be sent; the message omits its value */
    void validateHeaders() {
        HttpRequest.Builder probe = HttpRequest.newBuilder();
        config.headers().forEach((name, value) -> {
            if (value.reveal().chars().anyMatch(c -> c > '~')) {
                // The HTTP client would replace the character with a question mark.
                throw new IllegalArgumentException(
                        "header '%s' cannot be sent: its value has a character beyond ASCII".formatted(name));
            }
            try {
                probe.setHeader(name, value.reveal());
            } catch (IllegalArgumentException _) {
                throw new IllegalArgumentException("header '%s' cannot be sent: invalid name or value".formatted(name));
            }
        });
    }

    private List<InetAddress> resolveAddresses() throws UnknownHostException, NonPublicAddressException {
        InetAddress[] all = resolver.resolve(host());
        if (!config.allowPrivate()) {
            for (InetAddress address : all) {
                if (!isPublic.test(address)) {
                    throw new NonPublicAddressException(host(), address);
                }
            }
        }
        return selectAddresses(all);
    }

    /** Selects the first addresses, alternating IPv4 and IPv6, because only one family may be reachable. */
    static List<InetAddress> selectAddresses(InetAddress... all) {
        List<InetAddress> ipv4 =
                Stream.of(all).filter(Inet4Address.class::isInstance).toList();
        List<InetAddress> ipv6 =
                Stream.of(all).filter(Inet6Address.class::isInstance).toList();
        return IntStream.range(0, Math.max(ipv4.size(), ipv6.size()))
                .boxed()
                .flatMap(n -> Stream.of(ipv4, ipv6)
                        .filter(family -> n < family.size())
                        .map(family -> family.get(n)))
                .limit(MAX_ADDRESSES)
                .toList();
    }

    private HttpRequest buildRequest(InetAddress address, byte[] body, Map<String, String> headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(uriFor(address))
                .timeout(RequestTime.limitOf(config.timeout()))
                .header("Host", uri.getPort() < 0 ? host() : host() + ":" + uri.getPort())
                .POST(BodyPublishers.ofByteArray(body));
        headers.forEach(request::setHeader);
        config.headers().forEach((name, value) -> request.setHeader(name, value.reveal()));
        return request.build();
    }

    private URI uriFor(InetAddress address) {
        String literal = address.getHostAddress().replaceFirst("%.*", "");
        String path = uri.getRawPath() == null || uri.getRawPath().isEmpty() ? "/" : uri.getRawPath();
        return URI.create(uri.getScheme() + "://"
                + (literal.indexOf(':') < 0 ? literal : "[" + literal + "]")
                + (uri.getPort() < 0 ? "" : ":" + uri.getPort())
                + path
                + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery()));
    }

    private static boolean isIpLiteral(String host) {
        return host.startsWith("[") || host.matches("[0-9.]+");
    }
}
