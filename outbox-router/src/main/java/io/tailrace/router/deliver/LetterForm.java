package io.tailrace.router.deliver;

/**
 * The size limit and header options of dead letter records.
 *
 * @param maxBytes the maximum serialized size that the dead letter topics accept
 * @param streamsHeaders whether the error is repeated under the header names of Kafka Streams
 */
public record LetterForm(int maxBytes, boolean streamsHeaders) {}
