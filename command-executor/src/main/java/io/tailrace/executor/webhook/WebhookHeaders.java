package io.tailrace.executor.webhook;

import io.tailrace.client.trace.W3cContext;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.run.WebhookContext;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds the headers that tell a receiver about its row. They have the names of the topics' headers in the spelling of
 * CloudEvents' HTTP binding, because proxies drop names with an underscore or a dot. Single use.
 */
final class WebhookHeaders {

    /** Servers refuse a request with more than about 8 KiB of headers, which would make its row a dead letter. */
    static final int MAX_CONTEXT_BYTES = 4 << 10;

    /** The colon, the space and the line's end. */
    private static final int BYTES_PER_LINE = 4;

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private final Map<String, String> headers = new LinkedHashMap<>();
    private final List<String> omitted = new ArrayList<>();
    private int contextBytes;

    private WebhookHeaders() {}

    /** @param sendOrigin whether to tell who caused the row */
    static Map<String, String> of(WebhookContext row, boolean sendOrigin, Optional<W3cContext> trace) {
        WebhookHeaders all = new WebhookHeaders();
        Origin origin = row.origin();
        all.headers.put("Idempotency-Key", row.id().toString());
        all.headers.put("User-Agent", "Tailrace");
        all.putIfValid("Content-Type", row.payload().isPresent() ? row.contentType() : null);
        all.putIfValid("X-Correlation-ID", origin.correlationId());
        all.putIfValid("traceparent", origin.traceparent());
        trace.ifPresent(context -> all.headers.putAll(context.headers()));
        // The most important come first, because they are omitted last. Those that CloudEvents requires always fit.
        all.addIdentity(row);
        if (sendOrigin) {
            all.add(HeaderName.CE_TENANTID, origin.tenantId());
        }
        row.occurrence().ifPresent(run -> {
            all.add("tailrace-occurrence", run.dueAt().toString());
            all.add("tailrace-manual", run.manual() ? "true" : null);
            all.add("tailrace-schedule", run.schedule());
        });
        all.add(HeaderName.CE_CORRELATIONID, origin.correlationId());
        if (sendOrigin) {
            all.addOrigin(row, origin);
        }
        if (!all.omitted.isEmpty()) {
            all.headers.put("tailrace-omitted", String.join(",", all.omitted));
        }
        return all.headers;
    }

    /** A received event keeps the source, id and time that its sender gave it. */
    private void addIdentity(WebhookContext row) {
        Optional<Received> sent = row.received();
        add(HeaderName.CE_SPECVERSION, "1.0");
        add(
                HeaderName.CE_ID,
                sent.map(Received::id)
                        .filter(id -> !id.isEmpty())
                        .orElse(row.id().toString()));
        add(HeaderName.CE_TYPE, row.name());
        add(HeaderName.CE_SOURCE, sent.map(Received::source).orElse(row.ceSource()));
        add(HeaderName.ATTEMPT, Integer.toString(row.attempt()));
        add("tailrace-last-attempt", row.isLastAttempt() ? "true" : null);
        add("tailrace-cancel-requested", row.isCancelRequested() ? "true" : null);
        row.event().ifPresent(event -> {
            add(HeaderName.SUBSCRIPTION, row.channelName());
            add(
                    HeaderName.CE_TIME,
                    sent.flatMap(Received::time)
                            .orElse(Instant.ofEpochMilli(event.raw().committedMillis()))
                            .toString());
            // The version as written, because no upcaster changes the body.
            add(HeaderName.CE_EVENTVERSION, Integer.toString(event.version()));
            add(HeaderName.REPLAY_ID, event.replayId());
        });
    }

    private void addOrigin(WebhookContext row, Origin origin) {
        add(HeaderName.CE_USERID, origin.userId());
        add(HeaderName.CE_PARTITIONKEY, row.orderingKey().orElse(null));
        add(HeaderName.CE_CAUSATIONID, origin.causationId());
        add(HeaderName.CE_USERROLES, origin.userRoles());
        // As one value, because whoever inserts a row could otherwise set Cookie or X-Forwarded-For.
        add("tailrace-headers", CustomHeaders.toJson(row.headers()));
    }

    private void add(HeaderName name, @Nullable String value) {
        add(name.key().replace('_', '-'), value);
    }

    private void add(String name, @Nullable String value) {
        if (value == null) {
            return;
        }
        String encoded = encode(value);
        int bytes = name.length() + encoded.length() + BYTES_PER_LINE;
        if (contextBytes + bytes > MAX_CONTEXT_BYTES) {
            omitted.add(name);
        } else {
            contextBytes += bytes;
            headers.put(name, encoded);
        }
    }

    /** Omits a value that is illegal in an HTTP header. It comes from the row, which cannot be corrected. */
    private void putIfValid(String name, @Nullable String value) {
        if (value != null && value.chars().allMatch(c -> c >= ' ' && c <= '~')) {
            headers.put(name, value);
        }
    }

    /** Percent-encodes as section 3.1.3.2 of CloudEvents' HTTP binding requires. */
    static String encode(String value) {
        StringBuilder encoded = new StringBuilder(value.length());
        for (byte next : value.getBytes(StandardCharsets.UTF_8)) {
            if (next > ' ' && next <= '~' && next != '"' && next != '%') {
                encoded.append((char) next);
            } else {
                encoded.append('%').append(HEX.toHexDigits(next));
            }
        }
        return encoded.toString();
    }
}
