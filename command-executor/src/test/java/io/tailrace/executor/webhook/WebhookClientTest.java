package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.executor.ExecutorTestConfigs;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests address selection, TLS verification and connection handling of webhook requests. */
class WebhookClientTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private boolean requiresClientCertificate;

    private final List<String> hosts = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void configureHttpClient() {
        WebhookClient.configureHttpClient();
    }

    @Test
    void resolvesOncePerRequestAndRequiresAllAddressesPublic() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        serve(server);
        try (Socket notListening = new Socket()) {
            notListening.bind(new InetSocketAddress(LOOPBACK, 0));
            int port = server.getAddress().getPort();
            String url = "http://hooks.example:%d/in?a=b%%20c".formatted(port);
            // The loopback address, mapped to IPv6, plays the private one. A broken guard reaches only this test.
            byte[] mapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, 127, 0, 0, 1};
            InetAddress internal = Inet6Address.getByAddress(null, mapped, -1);
            AtomicInteger lookups = new AtomicInteger();
            // DNS rebinding: the first lookup returns the public address, later ones return the private one.
            WebhookClient.HostResolver rebinding =
                    _ -> new InetAddress[] {lookups.getAndIncrement() == 0 ? LOOPBACK : internal};
            WebhookClient refused = guarded("http://hooks.example:" + notListening.getLocalPort(), rebinding);
            assertThatThrownBy(() -> refused.post(new byte[0], Map.of(), () -> {}))
                    .isInstanceOf(IOException.class);
            assertThat(lookups.getAndSet(0)).isOne();

            WebhookClient rebound = guarded(url, rebinding);
            assertThat(rebound.post(new byte[0], Map.of(), () -> {}).request().uri())
                    .hasHost("127.0.0.1");
            assertThat(lookups).hasValue(1);
            WebhookClient mixed = guarded(url, _ -> new InetAddress[] {LOOPBACK, internal});
            for (WebhookClient client : List.of(rebound, mixed)) {
                assertThatThrownBy(() -> client.post(new byte[0], Map.of(), () -> {}))
                        .isInstanceOf(WebhookClient.NonPublicAddressException.class)
                        .hasMessageContaining("hooks.example resolves to " + internal.getHostAddress());
            }
            assertThat(hosts).hasSize(1);

            WebhookClient allowed = new WebhookClient(config(url, true), _ -> new InetAddress[] {LOOPBACK}, null);
            assertThat(allowed.post(new byte[] {1}, Map.of(), () -> {}).statusCode())
                    .isEqualTo(204);
            assertThat(hosts).hasSize(2).containsOnly("hooks.example:%d /in?a=b%%20c".formatted(port));
        } finally {
            server.stop(0);
        }
    }

    /** Only the loopback address counts as public. */
    private static WebhookClient guarded(String url, WebhookClient.HostResolver resolver) {
        return new WebhookClient(config(url, false), resolver, null, LOOPBACK::equals, Duration.ZERO);
    }

    @Test
    void verifiesCertificateAgainstHostName(@TempDir Path directory) throws Exception {
        KeyStore hostKeys = generateKeyStore(directory.resolve("name.p12"), "dns:hooks.example");
        SSLContext shared = context(hostKeys);
        int port = withTlsServer(hostKeys, server -> {
            int serverPort = server.getAddress().getPort();
            assertThat(client("hooks.example", serverPort, shared)
                            .post(new byte[0], Map.of(), () -> {})
                            .statusCode())
                    .isEqualTo(204);
            // The first request left a TLS session that must not be resumed for another host.
            assertThatThrownBy(() -> client("other.example", serverPort, shared).post(new byte[0], Map.of(), () -> {}))
                    .isInstanceOfSatisfying(SSLException.class, describedAs("its certificate is for another host"));
        });
        assertThat(hosts).containsExactly("hooks.example:%d /".formatted(port));
        KeyStore addressKeys = generateKeyStore(directory.resolve("address.p12"), "ip:127.0.0.1");
        withTlsServer(addressKeys, server -> {
            int serverPort = server.getAddress().getPort();
            assertThatThrownBy(() -> client("hooks.example", serverPort, context(addressKeys))
                            .post(new byte[0], Map.of(), () -> {}))
                    .isInstanceOf(SSLException.class)
                    .hasMessageContaining("hooks.example");
            assertThatThrownBy(() -> client("127.0.0.1", serverPort, shared).post(new byte[0], Map.of(), () -> {}))
                    .isInstanceOfSatisfying(
                            SSLException.class, describedAs("its certificate is not trusted; add its issuer"));
            assertThat(client("127.0.0.1", serverPort, context(addressKeys))
                            .post(new byte[0], Map.of(), () -> {})
                            .statusCode())
                    .isEqualTo(204);
        });
        assertThat(hosts).hasSize(2);
    }

    @Test
    void namesWhyThereIsNoConnection() throws Exception {
        WebhookClient.HostResolver unknown = host -> {
            throw new UnknownHostException(host);
        };
        assertThatThrownBy(() -> new WebhookClient(config("http://hooks.example", true), unknown, null)
                        .post(new byte[0], Map.of(), () -> {}))
                .isInstanceOfSatisfying(IOException.class, describedAs("DNS has no address for it"));
        assertThat(NetworkFailure.describe(new HttpConnectTimeoutException("t0ps3cret")))
                .isEqualTo("connecting timed out");
        assertThat(NetworkFailure.describe(new IOException(
                        new CertPathValidatorException("validity check failed", new CertificateExpiredException()))))
                .isEqualTo("its certificate has expired");
    }

    private static <T extends IOException> Consumer<T> describedAs(String cause) {
        return failure -> assertThat(NetworkFailure.describe(failure)).startsWith(cause);
    }

    @Test
    void presentsClientCertificate(@TempDir Path directory) throws Exception {
        Path store = directory.resolve("name.p12");
        KeyStore keys = generateKeyStore(store, "dns:hooks.example");
        requiresClientCertificate = true;
        withTlsServer(
                keys,
                server -> assertThat(client("hooks.example", server.getAddress().getPort(), context(keys))
                                .post(new byte[0], Map.of(), () -> {})
                                .statusCode())
                        .isEqualTo(204));
    }

    @Test
    void closesConnectionOnEndlessResponseBody() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
            CompletableFuture<Integer> nextRead = CompletableFuture.supplyAsync(() -> sendEndlessResponse(server));
            HttpRequest request = HttpRequest.newBuilder(
                            URI.create("http://127.0.0.1:%d/".formatted(server.getLocalPort())))
                    .build();
            HttpClient client = HttpClient.newHttpClient();
            assertThat(client.send(request, _ -> new AnswerBody(Duration.ofMillis(100), new Semaphore(0)))
                            .statusCode())
                    .isEqualTo(200);
            assertThat(nextRead.get(10, TimeUnit.SECONDS)).as("end of stream").isEqualTo(-1);
        }
    }

    /** Sends an unfinished body, then returns the next read: -1 once the client closes the connection. */
    private static int sendEndlessResponse(ServerSocket server) {
        try (Socket socket = server.accept()) {
            socket.setSoTimeout(3_000);
            InputStream in = socket.getInputStream();
            String request = "";
            while (!request.endsWith("\r\n\r\n")) {
                request += (char) in.read();
            }
            socket.getOutputStream()
                    .write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n".getBytes(US_ASCII));
            return in.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Both addresses lead to one server. A closed connection may have been stale, so that request is resent once. */
    @ParameterizedTest
    @CsvSource({
        "closes, 2, connection closed",
        "closes late, 1, connection closed",
        "babbles, 1, 'not HTTP, or too many headers'",
        "is silent, 1, timed out"
    })
    void doesNotRetrySentRequestAtAnotherAddress(String server, int requests, String cause) throws Exception {
        AtomicInteger received = new AtomicInteger();
        try (ServerSocket socket = new ServerSocket(0, 5, LOOPBACK)) {
            Thread serving = new Thread(() -> respondIncorrectly(socket, server, received));
            serving.start();
            WebhookConfig config = ExecutorTestConfigs.webhook(
                    Secret.of("http://hooks.example:%d".formatted(socket.getLocalPort())),
                    server.equals("is silent") ? Duration.ofMillis(200) : Duration.ofSeconds(20),
                    Duration.ofSeconds(20),
                    Duration.ofSeconds(1),
                    true,
                    Map.of());
            Duration resendWindow = server.equals("closes late") ? Duration.ZERO : Duration.ofHours(1);
            WebhookClient client = new WebhookClient(
                    config, _ -> new InetAddress[] {LOOPBACK, LOOPBACK}, null, AddressGuard::isPublic, resendWindow);
            assertThatThrownBy(() -> client.post(new byte[0], Map.of(), () -> {}))
                    .isInstanceOf(WebhookClient.NoResponseException.class)
                    .hasMessage(cause);
            socket.close();
            serving.join();
        }
        assertThat(received).hasValue(requests);
    }

    @ParameterizedTest
    @CsvSource({
        "204 with length 2, 204",
        "200 with length many, 200",
        "200 with length 9, 200",
        "422 with length many, 422"
    })
    void theStatusCountsWhateverIsWrongWithTheBody(String server, int status) throws Exception {
        AtomicInteger received = new AtomicInteger();
        try (ServerSocket socket = new ServerSocket(0, 5, LOOPBACK)) {
            Thread serving = new Thread(() -> respondIncorrectly(socket, server, received));
            serving.start();
            WebhookClient client = new WebhookClient(
                    config("http://127.0.0.1:" + socket.getLocalPort(), true), InetAddress::getAllByName, null);
            Answer answer = client.post(new byte[0], Map.of(), () -> {});
            assertThat(answer.statusCode()).isEqualTo(status);
            assertThat(answer.body().await().bytes()).isEmpty();
            socket.close();
            serving.join();
        }
        assertThat(received).hasValue(1);
    }

    @Test
    void anAnswerAfterTheTimeoutStillCounts() throws Exception {
        CompletableFuture<Integer> whenOverdue = new CompletableFuture<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        server.createContext("/", exchange -> exchange.sendResponseHeaders(whenOverdue.join(), -1));
        server.start();
        try {
            Duration second = Duration.ofSeconds(1);
            Secret url = Secret.of("http://127.0.0.1:" + server.getAddress().getPort());
            WebhookClient client = new WebhookClient(
                    ExecutorTestConfigs.webhook(url, second, Duration.ofSeconds(20), second, true, Map.of()),
                    InetAddress::getAllByName,
                    null);
            assertThat(client.post(new byte[0], Map.of(), () -> whenOverdue.complete(204))
                            .statusCode())
                    .isEqualTo(204);
        } finally {
            whenOverdue.complete(500);
            server.stop(0);
        }
    }

    /**
     * A request that used the common pool would wait for ever. The limit
     * leaves room for the client's pool and for other threads of the JVM.
     */
    @ParameterizedTest
    @CsvSource({"204, -1", "200, -1", "500, 0"})
    @Timeout(120)
    void answersNeedNeitherANewThreadNorTheCommonPool(int status, int length) throws Exception {
        int requests = 100;
        HttpServer server = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status, length);
            exchange.close();
        });
        server.start();
        Semaphore release = new Semaphore(0);
        try {
            occupyCommonPool(release);
            WebhookClient client = new WebhookClient(
                    config("http://127.0.0.1:" + server.getAddress().getPort(), true), InetAddress::getAllByName, null);
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            long before = threads.getTotalStartedThreadCount();
            for (int i = 0; i < requests; i++) {
                Answer answer = client.post(new byte[0], Map.of(), () -> {});
                assertThat(answer.statusCode()).isEqualTo(status);
                answer.body().discard();
            }
            assertThat(threads.getTotalStartedThreadCount() - before).isLessThan(requests / 2);
        } finally {
            release.release(ForkJoinPool.getCommonPoolParallelism());
            server.stop(0);
        }
    }

    /** Tasks that are submitted later wait behind these. */
    private static void occupyCommonPool(Semaphore release) {
        for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
            ForkJoinPool.commonPool().execute(release::acquireUninterruptibly);
        }
    }

    /** Responds incorrectly to every request until the server socket is closed. */
    private static void respondIncorrectly(ServerSocket server, String behaviour, AtomicInteger received) {
        while (true) {
            try (Socket socket = server.accept()) {
                InputStream in = socket.getInputStream();
                String request = "";
                while (!request.endsWith("\r\n\r\n")) {
                    request += (char) in.read();
                }
                received.incrementAndGet();
                if (behaviour.equals("babbles")) {
                    socket.getOutputStream().write("good day\r\n\r\n".getBytes(US_ASCII));
                } else if (behaviour.contains("with length")) {
                    String head = behaviour.replace("with length", "OK\r\nContent-Length:");
                    socket.getOutputStream().write(("HTTP/1.1 " + head + "\r\n\r\n").getBytes(US_ASCII));
                } else if (behaviour.equals("is silent")) {
                    // Block until the client times out.
                    assertThat(in.read()).isEqualTo(-1);
                }
            } catch (IOException _) {
                return;
            }
        }
    }

    @Test
    void alternatesIpv4AndIpv6Addresses() throws Exception {
        InetAddress[] all = new InetAddress[6];
        for (int i = 0; i < 3; i++) {
            all[i] = InetAddress.getByName("192.0.2." + i);
            all[i + 3] = InetAddress.getByName("2001:db8::" + i);
        }
        assertThat(WebhookClient.selectAddresses(all)).containsExactly(all[0], all[3], all[1]);
        assertThat(WebhookClient.selectAddresses(all[0], all[1], all[2])).containsExactly(all[0], all[1], all[2]);
    }

    @Test
    void rejectsNonAsciiHeaderAtStartup() {
        WebhookConfig config = ExecutorTestConfigs.webhook(
                Secret.of("http://hooks.example"),
                Duration.ofSeconds(1),
                Duration.ofSeconds(1),
                Duration.ofSeconds(1),
                true,
                Map.of("Authorization", Secret.of("Bearer t0ps3crét")));
        assertThatThrownBy(() -> new WebhookClient(config, _ -> new InetAddress[] {LOOPBACK}, null).validateHeaders())
                .hasMessageContainingAll("Authorization", "ASCII")
                .hasMessageNotContaining("t0ps");
    }

    private static WebhookClient client(String host, int port, SSLContext tls) {
        return new WebhookClient(
                config("https://%s:%d".formatted(host, port), true), _ -> new InetAddress[] {LOOPBACK}, tls);
    }

    private interface ServerCallback {
        void run(HttpsServer server) throws Exception;
    }

    private int withTlsServer(KeyStore keys, ServerCallback test) throws Exception {
        HttpsServer server = HttpsServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(context(keys)) {
            @Override
            public void configure(HttpsParameters parameters) {
                SSLParameters sslParameters = getSSLContext().getDefaultSSLParameters();
                sslParameters.setNeedClientAuth(requiresClientCertificate);
                parameters.setSSLParameters(sslParameters);
            }
        });
        serve(server);
        try {
            test.run(server);
            return server.getAddress().getPort();
        } finally {
            server.stop(0);
        }
    }

    private void serve(HttpServer server) {
        server.createContext("/", exchange -> {
            hosts.add(exchange.getRequestHeaders().getFirst("Host") + " " + exchange.getRequestURI());
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
    }

    private static WebhookConfig config(String url, boolean allowPrivate) {
        return ExecutorTestConfigs.webhook(
                Secret.of(url),
                Duration.ofSeconds(20),
                Duration.ofSeconds(20),
                Duration.ofSeconds(1),
                allowPrivate,
                Map.of());
    }

    private static KeyStore generateKeyStore(Path store, String name) throws Exception {
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-alias",
                        "server",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=server",
                        "-ext",
                        "san=" + name,
                        "-storetype",
                        "PKCS12",
                        "-storepass",
                        "secret",
                        "-keystore",
                        store.toString())
                .start();
        assertThat(keytool.waitFor()).isZero();
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            keys.load(in, "secret".toCharArray());
        }
        return keys;
    }

    private static SSLContext context(KeyStore keys) throws Exception {
        KeyManagerFactory keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keyManagers.init(keys, "secret".toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        TrustManagerFactory trustManagers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trustManagers.init(keys);
        context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
        return context;
    }
}
