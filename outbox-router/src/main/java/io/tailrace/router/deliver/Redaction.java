package io.tailrace.router.deliver;

import static io.tailrace.contract.header.HeaderName.CE_ID;
import static io.tailrace.contract.header.HeaderName.CE_SOURCE;
import static io.tailrace.contract.header.HeaderName.CE_TYPE;
import static io.tailrace.contract.header.HeaderName.CONTENT_TYPE;
import static io.tailrace.contract.header.HeaderName.DESTINATION;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.XID;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.contract.redact.Veil;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.decode.RawRecord;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Removes secrets from audit copies and dead letters, and builds the requests to scrub finished rows.
 *
 * @param maxBytes the record size limit of the audit feed
 * @param scrubs whether scrubbing is enabled
 * @param subscriptions their handlers may still need the row of a delivered event
 */
public record Redaction(
        Secrets secrets, Topics topics, int maxBytes, boolean scrubs, List<SubscriptionConfig> subscriptions) {

    public Redaction {
        Objects.requireNonNull(secrets, "secrets");
        Objects.requireNonNull(topics, "topics");
        subscriptions = List.copyOf(subscriptions);
    }

    /**
     * Builds the audit feed's copy of a delivered event. Apart from the secrets, the payload is unchanged. If they
     * cannot be removed, the payload is omitted and marked in {@code tailrace-payload}.
     *
     * @param delivered one record per destination, in route order; they differ only in their topic
     */
    public Outgoing auditCopy(Decoded event, List<Outgoing> delivered) {
        Outgoing first = delivered.get(0);
        SecretPaths paths = secrets.ofEvent(event.name());
        Headers.Builder headers = paths.cut(first.headers()).toBuilder()
                .put(DESTINATION, delivered.stream().map(Outgoing::topic).collect(Collectors.joining(",")));
        Bytes payload = first.value();
        if (payload == null) {
            return auditRecord(event, null, headers.put(PAYLOAD, "null"));
        }
        return paths.cut(payload, first.headers().text(CONTENT_TYPE).orElse(null))
                .map(cut -> auditRecord(event, cut, headers.put(PAYLOAD, "inline")))
                // Redaction can enlarge the payload: null is longer than a digit.
                .filter(copy -> copy.sizeOnWire() <= maxBytes)
                .orElseGet(() -> auditRecord(event, null, headers.put(PAYLOAD, "omitted")));
    }

    private Outgoing auditRecord(Decoded event, @Nullable Bytes value, Headers.Builder headers) {
        return new Outgoing(topics.auditFeed(), event.record().key(), value, headers.build());
    }

    /**
     * Builds the request to scrub a delivered event. Empty if scrubbing is off, the event has no secrets, or a
     * subscription handles it. In the last case the secrets remain until the row is purged or its dead letter expires.
     */
    public Optional<Outgoing> doneNote(Decoded event) {
        return scrubs && !secrets.ofEvent(event.name()).isEmpty() && !isSubscribed(event)
                ? Optional.of(note(event, Topics.EVENTS, done(event)))
                : Optional.empty();
    }

    /** Builds the request to scrub a cancelled command. Empty if scrubbing is off or the command has no secrets. */
    public Optional<Outgoing> cancelNote(Decoded control) {
        return scrubs && !secrets.ofCommand(control.name()).isEmpty()
                ? Optional.of(note(control, Topics.COMMANDS, done(control).put(TURN, control.turn())))
                : Optional.empty();
    }

    private boolean isSubscribed(Decoded event) {
        return !subscriptions.isEmpty()
                && RowName.event(event.name())
                        .name()
                        .filter(name -> subscriptions.stream()
                                .anyMatch(each -> each.takes(
                                        name,
                                        name.version(event.statedVersion()).orElse(1))))
                        .isPresent();
    }

    private static Headers.Builder done(Decoded about) {
        return Headers.builder()
                .putIfPresent(XID, about.record().headers().text(XID).orElse(null))
                .put(CE_ID, about.rowId())
                .put(CE_TYPE, about.name())
                .put(CE_SOURCE, about.source())
                .put(KIND, Kind.DONE.text())
                .put(SEQ, about.seq().text())
                .put(PAYLOAD, "omitted");
    }

    private Outgoing note(Decoded about, String x, Headers.Builder headers) {
        return new Outgoing(topics.retry(x), about.record().key(), null, headers.build());
    }

    /** Redacts a record for its dead letter. A row with secrets loses its whole payload, but can still be identified. */
    public RawRecord forDeadLetter(String x, RawRecord record) {
        SecretPaths paths = pathsOf(x, record);
        if (paths.isEmpty()) {
            return record;
        }
        Headers.Builder headers = paths.cut(record.headers()).toBuilder();
        if (record.value() != null) {
            headers.put(PAYLOAD, "omitted");
        }
        return new RawRecord(record.topic(), record.partition(), record.offset(), record.key(), null, headers.build());
    }

    /** Masks the row's secrets in the error message and stack trace. */
    public ErrorTrail forDeadLetter(String x, RawRecord record, ErrorTrail error) {
        Headers headers = record.headers();
        Veil veil = pathsOf(x, record)
                .veil(record.value(), headers.text(CONTENT_TYPE).orElse(null), headers);
        return new ErrorTrail(error.errorClass(), veil.over(error.message()), veil.over(error.stack()));
    }

    private SecretPaths pathsOf(String x, RawRecord record) {
        String name = record.headers().text(CE_TYPE).orElse("");
        return x.equals(Topics.COMMANDS) ? secrets.ofCommand(name) : secrets.ofEvent(name);
    }
}
