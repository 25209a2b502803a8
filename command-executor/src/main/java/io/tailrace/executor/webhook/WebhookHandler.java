package io.tailrace.executor.webhook;

import io.tailrace.client.trace.OpenSpan;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.Tracing;
import io.tailrace.client.trace.W3cContext;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.run.NoAnswer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Clock;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Executes a command by posting its payload to a webhook and mapping the HTTP status to a result. Thread-safe. */
public final class WebhookHandler implements ExternalHandler {

    /** Added to the request timeouts to allow for DNS resolution. A longer run is considered hung. */
    private static final Duration DNS_ALLOWANCE = Duration.ofSeconds(60);

    private final String name;
    private final WebhookConfig config;
    private final WebhookClient client;
    private final Clock clock;
    private final @Nullable Tracing tracing;
    private final WebhookFailureTracker failures = new WebhookFailureTracker();

    private WebhookHandler(
            String name, WebhookConfig config, WebhookClient client, Clock clock, @Nullable Tracing tracing) {
        this.tracing = tracing;
        this.name = name;
        this.config = config;
        this.client = client;
        this.clock = clock;
    }

    /**
     * Returns the given handlers plus one for each webhook.
     *
     * @param clock used for {@code Retry-After} dates and the age of failures
     * @throws StartRefused if a name already has a handler, a header is invalid, or the JVM's HTTP client cannot be
     *     configured
     */
    public static Handlers addTo(Handlers handlers, Map<String, WebhookConfig> webhooks, Clock clock) {
        if (webhooks.isEmpty()) {
            return handlers;
        }
        WebhookClient.configureHttpClient();
        Handlers.Builder builder = handlers.toBuilder();
        new TreeMap<>(webhooks).forEach((name, config) -> {
            try {
                WebhookClient client = new WebhookClient(config, InetAddress::getAllByName, null);
                client.validateHeaders();
                builder.add(new WebhookHandler(
                        name, config, client, clock, handlers.tracing().orElse(null)));
            } catch (IllegalArgumentException e) {
                throw new StartRefused("executor.webhooks.%s: %s".formatted(name, e.getMessage()));
            }
        });
        return builder.build();
    }

    /** Sets the system properties that webhooks need. Call it before anything else in the JVM uses {@code java.net.http}. */
    public static void prepareJvm() {
        WebhookClient.setSystemProperties();
    }

    @Override
    public Set<String> names() {
        return Set.of(name);
    }

    @Override
    public Optional<Duration> timeout() {
        return Optional.of(config.connectTimeout()
                .multipliedBy(WebhookClient.MAX_ADDRESSES)
                .plus(config.timeout().multipliedBy(2))
                .plus(DNS_ALLOWANCE));
    }

    @Override
    public Result call(ExternalContext command) throws InterruptedException, NoAnswer {
        byte[] body = command.payload().map(Bytes::array).orElse(new byte[0]);
        HttpResponse<DiscardedBody> response;
        try {
            response = post(command, body);
        } catch (WebhookClient.NonPublicAddressException e) {
            return Result.rejected(String.valueOf(e.getMessage()));
        } catch (WebhookClient.NoResponseException sent) {
            String problem = "the request to %s was sent but got no valid response (%s)"
                    .formatted(client.host(), sent.getMessage());
            if (sent.getCause() instanceof HttpTimeoutException) {
                throw new NoAnswer(problem);
            }
            return Result.failure(problem);
        } catch (IOException down) {
            // The exception message may quote a secret from the URL.
            return Result.unavailable(
                    "%s (%s)".formatted(client.host(), down.getClass().getSimpleName()), config.retryAfter());
        }
        return toResult(command.id(), response);
    }

    /** The span names the host but not the URL, whose path or query may be a secret. */
    private HttpResponse<DiscardedBody> post(ExternalContext command, byte[] body)
            throws IOException, InterruptedException, WebhookClient.NonPublicAddressException {
        Optional<W3cContext> stored = W3cContext.parse(
                command.origin().traceparent(), command.headers().get(W3cContext.TRACESTATE));
        if (tracing == null) {
            return client.post(body, headers(command, stored));
        }
        OpenSpan span = tracing.start(new SpanSpec(
                SpanSpec.Kind.WEBHOOK,
                "POST",
                stored,
                Map.of("http.request.method", "POST", "server.address", client.host())));
        try {
            HttpResponse<DiscardedBody> response =
                    client.post(body, headers(command, span.context().or(() -> stored)));
            span.set("http.response.status_code", response.statusCode());
            if (HttpStatusKind.of(response.statusCode()) != HttpStatusKind.ACCEPTED) {
                span.fail(Integer.toString(response.statusCode()));
            }
            return response;
        } catch (Exception e) {
            span.fail(e.getClass().getName());
            throw e;
        } finally {
            span.close();
        }
    }

    private Result toResult(UUID id, HttpResponse<DiscardedBody> response) {
        int status = response.statusCode();
        HttpStatusKind kind = HttpStatusKind.of(status);
        return switch (kind) {
            case ACCEPTED -> {
                failures.accepted(id);
                yield Result.success();
            }
            case BUSY, SERVER_ERROR ->
                failures.usesAttempt(id, kind, clock.instant())
                        ? Result.failure(describe(status))
                        : Result.unavailable(
                                "%s (HTTP %d)".formatted(client.host(), status),
                                RetryAfter.of(
                                        response.headers().firstValue("Retry-After"),
                                        clock.instant(),
                                        config.retryAfter()));
            case RETRIABLE -> Result.failure(describe(status));
            case REJECTED -> Result.rejected(describe(status));
        };
    }

    private String describe(int status) {
        return "%s returned HTTP %d%s"
                .formatted(client.host(), status, status / 100 == 3 ? "; redirects are not followed" : "");
    }

    private static Map<String, String> headers(ExternalContext command, Optional<W3cContext> trace) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put("Idempotency-Key", command.id().toString());
        headers.put("User-Agent", "Tailrace");
        putIfValid(headers, "Content-Type", command.payload().isPresent() ? command.contentType() : null);
        putIfValid(headers, "X-Correlation-ID", command.origin().correlationId());
        putIfValid(headers, "traceparent", command.origin().traceparent());
        trace.ifPresent(context -> headers.putAll(context.headers()));
        return headers;
    }

    /** Omits a value that is illegal in an HTTP header. It comes from the row, which cannot be corrected. */
    private static void putIfValid(Map<String, String> headers, String header, @Nullable String value) {
        if (value != null && value.chars().allMatch(c -> c >= ' ' && c <= '~')) {
            headers.put(header, value);
        }
    }
}
