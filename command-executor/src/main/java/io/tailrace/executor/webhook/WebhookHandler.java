package io.tailrace.executor.webhook;

import io.tailrace.client.trace.OpenSpan;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.Tracing;
import io.tailrace.client.trace.W3cContext;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.run.RemoteHandler;
import io.tailrace.executor.run.RequestFailed;
import io.tailrace.executor.run.WebhookContext;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Runs a row by posting its payload to a webhook; {@link AnswerPolicy} decides what the answer means. Thread-safe. */
public final class WebhookHandler implements RemoteHandler {

    /** Added to the request timeouts to allow for DNS resolution. A longer run is considered hung. */
    private static final Duration DNS_ALLOWANCE = Duration.ofSeconds(60);

    private static final String JSON = "application/json";

    private final String name;
    private final WebhookConfig config;
    private final WebhookClient client;
    private final Endpoint endpoint;
    private final Optional<WebhookSigner> signer;
    private final List<String> configuredSecrets;
    private final @Nullable Tracing tracing;
    private final AnswerPolicy policy;

    private WebhookHandler(
            String name, WebhookConfig config, Endpoints endpoints, Clock clock, @Nullable Tracing tracing) {
        this.name = name;
        this.config = config;
        this.client = new WebhookClient(config, InetAddress::getAllByName, null);
        this.endpoint = endpoints.of(config.uri());
        this.signer = config.secret().map(secret -> new WebhookSigner(config.section(), secret, clock));
        this.configuredSecrets = AnswerExcerpt.secretsOf(config);
        this.policy = new AnswerPolicy(config, endpoint, clock, this::secretsIn);
        this.tracing = tracing;
        client.validateHeaders();
    }

    /**
     * Creates the handler of one webhook.
     *
     * @param name the command's or the subscription's
     * @param clock used for signatures, {@code Retry-After} dates and the age of failures
     * @throws StartRefused if a header is invalid, or the JVM's HTTP client cannot be configured
     */
    static WebhookHandler of(
            String name, WebhookConfig config, Endpoints endpoints, Clock clock, @Nullable Tracing tracing) {
        WebhookClient.configureHttpClient();
        try {
            return new WebhookHandler(name, config, endpoints, clock, tracing);
        } catch (IllegalArgumentException e) {
            throw refusal(config, e);
        }
    }

    /**
     * Returns the given handlers plus one for each webhook.
     *
     * @param webhooks by command name or pattern
     * @throws StartRefused if a name already has a handler, or {@link #of} refuses
     */
    public static Handlers addTo(
            Handlers handlers, Map<String, WebhookConfig> webhooks, Endpoints endpoints, Clock clock) {
        if (webhooks.isEmpty()) {
            return handlers;
        }
        Handlers.Builder builder = handlers.toBuilder();
        new TreeMap<>(webhooks).forEach((name, config) -> {
            try {
                builder.addWebhook(
                        name,
                        of(name, config, endpoints, clock, handlers.tracing().orElse(null)));
            } catch (IllegalArgumentException e) {
                throw refusal(config, e);
            }
        });
        return builder.build();
    }

    /**
     * Creates the handler that gets all events of a subscription.
     *
     * @throws StartRefused if the subscription also has event handlers, or {@link #of} refuses
     */
    public static ExternalHandler ofSubscription(
            String name, WebhookConfig config, Handlers handlers, Endpoints endpoints, Clock clock) {
        if (handlers.events().subscriptions().contains(name)) {
            throw new StartRefused(
                    "%s: the subscription also has Java handlers, for %s; give the webhook a subscription of its own"
                            .formatted(
                                    config.section(),
                                    String.join(", ", handlers.events().patterns(name))));
        }
        return of(name, config, endpoints, clock, handlers.tracing().orElse(null));
    }

    private static StartRefused refusal(WebhookConfig config, IllegalArgumentException problem) {
        return new StartRefused(config.section() + ": " + problem.getMessage());
    }

    /** Sets the system properties that webhooks need. Call it before anything else in the JVM uses {@code java.net.http}. */
    public static void prepareJvm() {
        WebhookClient.setSystemProperties();
    }

    public Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public Set<String> names() {
        return Set.of(name);
    }

    @Override
    public Optional<Duration> timeout() {
        return Optional.of(config.connectTimeout()
                .multipliedBy(WebhookClient.MAX_ADDRESSES)
                .plus(longestRequest().multipliedBy(2))
                .plus(DNS_ALLOWANCE));
    }

    @Override
    public Duration longestRequest() {
        return RequestTime.limitOf(config.timeout());
    }

    @Override
    public Result call(ExternalContext context) throws InterruptedException, RequestFailed {
        WebhookContext row = (WebhookContext) context;
        Endpoint.Request request = endpoint.begin(row.channelName(), row.name());
        try {
            return policy.onAnswer(row, request, postInSpan(row, () -> policy.onOverdue(row)));
        } catch (WebhookClient.NonPublicAddressException e) {
            return policy.onNonPublicAddress(row, request, e.address());
        } catch (WebhookClient.NoResponseException sent) {
            return policy.onNoResponse(row, request, sent);
        } catch (IOException down) {
            return policy.onNoConnection(request, down);
        } finally {
            // Counts only if the policy has reported nothing.
            request.end(Endpoint.Outcome.ANSWERED);
        }
    }

    /** The span names the host but not the URL, whose path or query may be a secret. */
    private Answer postInSpan(WebhookContext row, Runnable onOverdue)
            throws IOException, InterruptedException, WebhookClient.NonPublicAddressException {
        Optional<W3cContext> stored =
                W3cContext.parse(row.origin().traceparent(), row.headers().get(W3cContext.TRACESTATE));
        if (tracing == null) {
            return post(row, stored, onOverdue);
        }
        OpenSpan span = tracing.start(new SpanSpec(
                SpanSpec.Kind.WEBHOOK,
                "POST",
                stored,
                Map.of("http.request.method", "POST", "server.address", client.host())));
        try {
            Answer response = post(row, span.context().or(() -> stored), onOverdue);
            span.set("http.response.status_code", response.statusCode());
            if (!response.isAccepted()) {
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

    private Answer post(WebhookContext row, Optional<W3cContext> trace, Runnable onOverdue)
            throws IOException, InterruptedException, WebhookClient.NonPublicAddressException {
        byte[] body = row.payload().map(Bytes::array).orElse(new byte[0]);
        Map<String, String> headers = WebhookHeaders.of(row, config.sendOrigin(), trace);
        if (sendsEmptyObject(row)) {
            body = Bytes.utf8("{}").array();
            headers.put("Content-Type", JSON);
        }
        if (signer.isPresent()) {
            headers.putAll(signer.get().sign(row.id(), body));
        }
        return client.post(body, headers, onOverdue);
    }

    /**
     * Express skips a body without a type, and Fastify refuses an empty one with a type. Only a pattern fills in a missing
     * payload, because the endpoints of other webhooks have been promised an empty body.
     */
    private boolean sendsEmptyObject(WebhookContext row) {
        return name.contains("*")
                && row.payload().isEmpty()
                && row.contentType().equals(JSON);
    }

    /** Whoever knows a signature can repeat its request for some minutes. */
    private List<String> secretsIn(Answer response) {
        List<String> secrets = new ArrayList<>(configuredSecrets);
        signer.ifPresent(each -> secrets.addAll(each.secrets()));
        response.request()
                .headers()
                .firstValue("webhook-signature")
                .ifPresent(all -> secrets.addAll(List.of(all.replace("v1,", "").split(" ", -1))));
        return secrets;
    }
}
