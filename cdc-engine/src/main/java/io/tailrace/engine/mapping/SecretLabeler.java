package io.tailrace.engine.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.DeclaredSecrets;
import io.tailrace.contract.redact.SecretPaths;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Names the paths of a row's secrets in its record, because the router has no database. It begins with the table
 * {@code secret_path}, and follows the table's WAL messages, which precede every row that commits after a change. Not
 * thread-safe: each run has its own instance.
 */
public final class SecretLabeler {

    public static final String PREFIX = "tailrace.secret";

    /** More than {@code declare_secret} can write. Any login can write a message, so larger ones are not parsed. */
    private static final int MAX_MESSAGE_BYTES = 32 * 1024;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final RedactConfig own;
    private final Set<DeclaredSecret> stored;

    /** Null after a change, so that a start's many messages cost one compilation. */
    private @Nullable DeclaredSecrets compiled;

    /** @param stored the table's rows */
    public SecretLabeler(RedactConfig own, List<DeclaredSecret> stored) {
        this.own = own;
        this.stored = new LinkedHashSet<>(stored);
    }

    /** Applies a message, if it names this schema and is genuine. */
    void follow(byte[] content, String schema, BooleanSupplier isGenuine) {
        JsonNode change = parse(content);
        if (!change.path("schema").asText().equals(schema) || !isGenuine.getAsBoolean()) {
            return;
        }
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

    private static JsonNode parse(byte[] content) {
        try {
            return content.length <= MAX_MESSAGE_BYTES ? JSON.readTree(content) : JSON.missingNode();
        } catch (IOException _) {
            return JSON.missingNode();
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
