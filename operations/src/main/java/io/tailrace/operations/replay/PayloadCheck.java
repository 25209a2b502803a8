package io.tailrace.operations.replay;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.deadletter.DeadLetter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Checks the file with which an operator corrects a dead letter. No message quotes the file, which may have secrets.
 *
 * @param secrets all that are hidden
 */
record PayloadCheck(TailraceConfig config, Secrets secrets) {

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            .build();

    /**
     * Returns the payload that the file stands for: JSON without a byte order mark and outer blanks, or else its very bytes.
     *
     * @throws StartRefused if the row could not have this payload
     */
    Bytes payloadOf(DeadLetter letter, String contentType, Bytes file) {
        Bytes payload = SecretPaths.isJson(contentType) ? asJson(file) : file;
        SecretPaths paths = secrets.ofRecord(letter.headers(), letter.channel().equals(Topics.COMMANDS));
        if (paths.looksRedacted(payload, contentType)) {
            throw new StartRefused(
                    ("the file has null or [redacted] in place of a secret (%s), as Tailrace prints a payload: write the real"
                                    + " value, or leave the field out if it has none")
                            .formatted(String.join(", ", paths.texts())));
        }
        if (letter.isFromSubscription()) {
            requireDeliverable(letter, contentType, payload);
        }
        return payload;
    }

    private void requireDeliverable(DeadLetter letter, String contentType, Bytes payload) {
        Bytes key = Bytes.utf8(letter.orderingKey().orElse(letter.rowId()));
        int bytes = WireSize.of(key, payload.length(), letter.headers().forDestination());
        if (bytes > config.topics().maxMessageBytes()) {
            throw new StartRefused(
                    "with this payload the event has %d bytes, but topics.max-message-bytes is %d: shorten the payload"
                            .formatted(bytes, config.topics().maxMessageBytes()));
        }
        Optional<String> violations = new StoredEvent(
                        letter.headers().with(HeaderName.CONTENT_TYPE, contentType), payload)
                .violations(config.contracts().contracts().withSecrets(secrets));
        if (violations.isPresent()) {
            throw new StartRefused(
                    "the file violates the contract of %s: %s".formatted(letter.name(), violations.get()));
        }
    }

    static Bytes asJson(Bytes file) {
        String text;
        try {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(file.array()))
                    .toString()
                    .replaceFirst("^\uFEFF", "");
        } catch (CharacterCodingException _) {
            throw new StartRefused("the file is not in UTF-8, which a JSON payload must be: save it as UTF-8");
        }
        try (JsonParser parser = JSON.createParser(text)) {
            if (parser.nextToken() == null) {
                throw new StartRefused("the file is empty: write the whole corrected payload into it");
            }
            if (parser.skipChildren().nextToken() != null) {
                throw notJson(parser.currentTokenLocation());
            }
        } catch (JsonProcessingException e) {
            throw notJson(e.getLocation() == null ? JsonLocation.NA : e.getLocation());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Bytes.utf8(text.trim());
    }

    private static StartRefused notJson(JsonLocation place) {
        return new StartRefused("the file is not one valid JSON value in UTF-8, as this row's payload must be"
                + (place.getLineNr() > 0
                        ? ": correct it at line %d, column %d".formatted(place.getLineNr(), place.getColumnNr())
                        : ""));
    }
}
