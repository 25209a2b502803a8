package io.tailrace.engine.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.DeclaredSecrets;
import io.tailrace.contract.redact.SecretPaths;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Names the paths of a row's secrets in its record, because the router has no database. It begins with the table
 * {@code secret_path}, and follows the table's WAL messages, which precede every row that commits after a change. Not
 * thread-safe: each run has its own instance.
 */
public final class SecretLabeler {

    public static final String PREFIX = "tailrace.secret";

    private final RedactConfig own;
    private final Set<DeclaredSecret> stored;

    /** Null after a change, so that a start's many messages cost one compilation. */
    private @Nullable DeclaredSecrets compiled;

    /** @param stored the table's rows */
    public SecretLabeler(RedactConfig own, List<DeclaredSecret> stored) {
        this.own = own;
        this.stored = new LinkedHashSet<>(stored);
    }

    /** Applies a genuine message. */
    void follow(JsonNode change) {
        DeclaredSecret secret = new DeclaredSecret(
                change.path("kind").asText(),
                change.path("pattern").asText(),
                change.path("path").asText(),
                change.path("erases").asBoolean());
        boolean hasChanged = change.path("forgotten").asBoolean()
                ? stored.removeAll(Set.of(secret.erasing(true), secret.erasing(false)))
                : stored.add(secret);
        if (hasChanged) {
            compiled = null;
        }
    }

    /** Returns the record with the paths of its row, or the record itself if there are none. */
    CapturedRecord mark(CapturedRecord record, boolean isCommand, RecordSizeLimit limit) {
        if (compiled == null) {
            compiled = own.with(List.copyOf(stored));
        }
        Headers marked = compiled.mark(record.headers(), isCommand);
        if (marked.count() == record.headers().count()) {
            return record;
        }
        CapturedRecord whole = record.with(marked);
        // emit leaves room only for a short header, and its event has no other copy.
        return RecordSizeLimit.sizeUpperBound(whole) <= limit.maxBytes()
                ? whole
                : limit.fit(record.with(marked.with(HeaderName.SECRETS, SecretPaths.EVERYTHING.toHeader())));
    }
}
