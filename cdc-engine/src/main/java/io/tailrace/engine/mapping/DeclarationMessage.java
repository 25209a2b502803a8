package io.tailrace.engine.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Optional;

/** Parses the WAL messages that declare a secret or a pattern. Stateless. */
final class DeclarationMessage {

    /** More than the schema's functions can write. Any login can write a message, so larger ones are not parsed. */
    private static final int MAX_BYTES = 32 * 1024;

    private static final ObjectMapper JSON = new ObjectMapper();

    private DeclarationMessage() {}

    /** Returns the message, if it is JSON and names this schema. */
    static Optional<JsonNode> read(byte[] content, String schema) {
        try {
            return Optional.of(content.length <= MAX_BYTES ? JSON.readTree(content) : JSON.missingNode())
                    .filter(message -> message.path("schema").asText().equals(schema));
        } catch (IOException _) {
            return Optional.empty();
        }
    }
}
