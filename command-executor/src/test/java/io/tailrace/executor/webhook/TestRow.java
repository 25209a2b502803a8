package io.tailrace.executor.webhook;

import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.run.WebhookContext;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A row for a webhook, whose fields a test sets. */
final class TestRow implements WebhookContext {

    static final UUID ID = UUID.fromString("0190b7a0-0000-7000-8000-000000000001");

    Optional<Bytes> payload = Optional.of(Bytes.utf8("{\"name\": \"Zoë\"}"));
    Optional<String> key = Optional.of("order-4711");
    Optional<EventContent> event = Optional.empty();
    Optional<Received> received = Optional.empty();
    Origin origin = new Origin("north", "u7", "clerk,admin", "c-1", "k-1", null);
    Map<String, String> headers = Map.of();
    SecretMask mask = SecretMask.NONE;
    UUID id = ID;
    boolean isLastAttempt;
    boolean isCancelRequested;

    @Override
    public UUID id() {
        return id;
    }

    @Override
    public String source() {
        return "orders";
    }

    @Override
    public String ceSource() {
        return "shop/orders";
    }

    @Override
    public String channelName() {
        return "crm";
    }

    @Override
    public String name() {
        return "billing.notify";
    }

    @Override
    public int version() {
        return 9;
    }

    @Override
    public int attempt() {
        return 2;
    }

    @Override
    public Optional<String> orderingKey() {
        return key;
    }

    @Override
    public Optional<Bytes> payload() {
        return payload;
    }

    @Override
    public String contentType() {
        return "application/json";
    }

    @Override
    public <T> T payloadAs(Class<T> type) {
        throw new UnsupportedOperationException("a webhook sends the payload as written");
    }

    @Override
    public Map<String, String> headers() {
        return headers;
    }

    @Override
    public Origin origin() {
        return origin;
    }

    @Override
    public Optional<EventContent> event() {
        return event;
    }

    @Override
    public Optional<Received> received() {
        return received;
    }

    @Override
    public boolean isLastAttempt() {
        return isLastAttempt;
    }

    @Override
    public boolean isCancelRequested() {
        return isCancelRequested;
    }

    @Override
    public SecretMask mask() {
        return mask;
    }

    @Override
    public void publish(Object row) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void schedule(Object command) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void schedule(Object command, Duration delay) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void schedule(Object command, Instant runAt) {
        throw new UnsupportedOperationException();
    }
}
