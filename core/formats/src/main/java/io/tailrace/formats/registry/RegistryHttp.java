package io.tailrace.formats.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.RegistrySettings.Credential;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.StrictJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests to a registry, bounded in time and size. It follows no redirect, so the credentials reach only the
 * configured addresses. Thread-safe.
 *
 * <p>It does not use {@code java.net.http}: the first use of that client fixes the headers that webhooks may set in
 * this JVM.
 */
final class RegistryHttp {

    private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";

    /** A schema grows when it is quoted in JSON. */
    private static final int MAX_ANSWER_BYTES = 4 * Limits.SCHEMA_BYTES;

    /** Registering may check many versions for compatibility, and no router waits for it. */
    private static final int POST_TIMEOUT_FACTOR = 6;

    private static final int TOO_MANY_REQUESTS = 429;
    private static final int BUFFER_BYTES = 8_192;

    /** Base64 has no colon, so what follows "Basic" here is not encoded yet. */
    private static final Pattern KEY_AND_SECRET = Pattern.compile("(?i:Basic +)?([^ :]+:.*)");

    private final RegistrySettings settings;
    private final List<String> urls;
    private final Duration timeout;
    private final RegistryTls tls;

    /** The index of the address that has last answered. */
    private volatile int preferred;

    /** What the registry, or something in front of it, has answered. */
    static final class Answer {
        private final String url;
        private final String request;
        private final int status;
        private final JsonNode json;

        private Answer(String url, String request, int status, JsonNode json) {
            this.url = url;
            this.request = request;
            this.status = status;
            this.json = json;
        }

        int status() {
            return status;
        }

        /** Is a missing node if the body is not JSON. */
        JsonNode json() {
            return json;
        }

        /** Returns 0 if there is none. */
        int errorCode() {
            return json.path("error_code").asInt();
        }

        /** Returns the part of a successful answer at a JSON pointer. */
        JsonNode require(String pointer, Predicate<JsonNode> isValid) throws RegistryUnavailableException {
            if (status / 100 == 2 && isValid.test(json.at(pointer))) {
                return json.at(pointer);
            }
            // The body is left out, because a gateway may repeat the credentials in it.
            throw unavailable(
                    url,
                    "answered " + request + " with " + status + (errorCode() == 0 ? "" : " (error " + errorCode() + ")")
                            + advice());
        }

        /** Whether the server is overloaded or broken, or a gateway stands in for it. */
        boolean isServerTrouble() {
            return status >= HttpURLConnection.HTTP_INTERNAL_ERROR
                    || status == HttpURLConnection.HTTP_CLIENT_TIMEOUT
                    || status == TOO_MANY_REQUESTS
                    || (status == HttpURLConnection.HTTP_NOT_FOUND && errorCode() == 0);
        }

        private String advice() {
            if (status == HttpURLConnection.HTTP_UNAUTHORIZED || status == HttpURLConnection.HTTP_FORBIDDEN) {
                return "; check contracts.registry.authorization and its rights; an API key is written <key>:<secret>,"
                        + " and a token may need contracts.registry.headers";
            }
            if (status / 100 == 3) {
                return ", a redirect; set contracts.registry.url to the address that it leads to";
            }
            return status / 100 == 2 || status == HttpURLConnection.HTTP_NOT_FOUND
                    ? ", but not as a registry does; check contracts.registry.url and its path"
                    : "";
        }
    }

    RegistryHttp(RegistrySettings settings, Duration timeout) {
        this.settings = settings;
        this.urls = settings.urls().stream()
                .map(url -> url.toString().replaceFirst("/+$", ""))
                .toList();
        this.timeout = timeout;
        this.tls = new RegistryTls(settings);
    }

    String url() {
        return urls.getFirst();
    }

    Answer get(String path) throws RegistryUnavailableException {
        return send("GET", path, null, timeout);
    }

    Answer post(String path, String json) throws RegistryUnavailableException {
        return send("POST", path, Bytes.utf8(json), timeout.multipliedBy(POST_TIMEOUT_FACTOR));
    }

    RegistryUnavailableException unavailable(String problem) {
        return unavailable(urls.get(preferred), problem);
    }

    private static RegistryUnavailableException unavailable(String url, String problem) {
        return new RegistryUnavailableException("the registry at " + url + " " + problem);
    }

    /** Tries each address once. Every request may be repeated, because registering a schema again changes nothing. */
    private Answer send(String method, String path, @Nullable Bytes body, Duration limit)
            throws RegistryUnavailableException {
        int first = preferred;
        for (int tried = 0; ; tried++) {
            int index = (first + tried) % urls.size();
            boolean isLast = tried == urls.size() - 1;
            try {
                Answer answer = sendTo(urls.get(index), method, path, body, limit);
                if (!answer.isServerTrouble()) {
                    preferred = index;
                    return answer;
                }
                if (isLast) {
                    return answer;
                }
            } catch (RegistryUnavailableException e) {
                if (isLast) {
                    throw e;
                }
            }
        }
    }

    private Answer sendTo(String url, String method, String path, @Nullable Bytes body, Duration limit)
            throws RegistryUnavailableException {
        Deadline deadline = Deadline.after(limit);
        HttpURLConnection http = null;
        try {
            http = open(method, url + path, limit);
            int status = awaitStatus(http, body, deadline);
            try (InputStream in = status < 400 ? http.getInputStream() : http.getErrorStream()) {
                return new Answer(
                        url,
                        method + " " + path,
                        status,
                        in == null ? MissingNode.getInstance() : read(url, in, deadline));
            }
        } catch (IOException e) {
            if (http != null) {
                http.disconnect();
            }
            throw unavailable(
                    url, deadline.isExpired() ? "did not answer within " + limit.toSeconds() + " s" : describe(e));
        }
    }

    private HttpURLConnection open(String method, String address, Duration limit)
            throws IOException, RegistryUnavailableException {
        HttpURLConnection http = (HttpURLConnection) URI.create(address).toURL().openConnection();
        if (http instanceof HttpsURLConnection https) {
            tls.sockets().ifPresent(https::setSSLSocketFactory);
        }
        http.setRequestMethod(method);
        http.setInstanceFollowRedirects(false);
        http.setUseCaches(false);
        http.setConnectTimeout((int) timeout.toMillis());
        http.setReadTimeout((int) limit.toMillis());
        http.setRequestProperty("Accept", CONTENT_TYPE + ", application/json");
        // Confluent's own client sends this, to be told of the properties that older clients do not know.
        http.setRequestProperty("Confluent-Accept-Unknown-Properties", "true");
        for (Map.Entry<String, ? extends Credential> header : settings.headers().entrySet()) {
            http.setRequestProperty(header.getKey(), headerValue("headers." + header.getKey(), header.getValue()));
        }
        if (settings.authorization().isPresent()) {
            String value = headerValue("authorization", settings.authorization().get());
            Matcher login = KEY_AND_SECRET.matcher(value);
            http.setRequestProperty(
                    "Authorization",
                    login.matches()
                            ? "Basic "
                                    + Base64.getEncoder()
                                            .encodeToString(
                                                    Bytes.utf8(login.group(1)).array())
                            : value);
        }
        return http;
    }

    private String headerValue(String key, Credential credential) throws RegistryUnavailableException {
        String value = credential.current().strip();
        // The JDK's own refusal would quote the value.
        if (value.chars().anyMatch(each -> each < ' ' || each > '~')) {
            throw unavailable("was not asked, because contracts.registry." + key + " is not one line of ASCII");
        }
        return value;
    }

    /** The read timeout bounds only each read, so a timer ends a request whose headers trickle in. */
    private static int awaitStatus(HttpURLConnection http, @Nullable Bytes body, Deadline deadline) throws IOException {
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        CompletableFuture<Void> _ = answered.completeOnTimeout(false, deadline.remainingNanos(), TimeUnit.NANOSECONDS)
                .thenAccept(isInTime -> {
                    if (!isInTime) {
                        http.disconnect();
                    }
                });
        try {
            if (body != null) {
                http.setRequestProperty("Content-Type", CONTENT_TYPE);
                http.setDoOutput(true);
                try (OutputStream out = http.getOutputStream()) {
                    out.write(body.array());
                }
            }
            return http.getResponseCode();
        } catch (RuntimeException e) {
            // A connection that the timer closes can fail in any way.
            throw new IOException(e.getClass().getSimpleName(), e);
        } finally {
            answered.complete(true);
        }
    }

    private JsonNode read(String url, InputStream in, Deadline deadline)
            throws IOException, RegistryUnavailableException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
            body.write(buffer, 0, count);
            if (body.size() > MAX_ANSWER_BYTES) {
                throw unavailable(url, "answered with more than " + (MAX_ANSWER_BYTES >> 20) + " MiB");
            }
            if (deadline.isExpired()) {
                throw new SocketTimeoutException();
            }
        }
        try {
            return StrictJson.parse(Bytes.of(body.toByteArray()));
        } catch (StrictJson.MalformedException _) {
            return MissingNode.getInstance();
        }
    }

    private static String describe(IOException failure) {
        if (failure instanceof SSLException) {
            return "cannot be reached with TLS (" + failure.getMessage() + "); check contracts.registry.ssl";
        }
        return "cannot be reached (" + (failure instanceof UnknownHostException ? "unknown host" : failure.getMessage())
                + ")";
    }
}
