package io.tailrace.router.output;

/**
 * The size limit and header options of dead letter records.
 *
 * @param maxBytes the maximum serialized size that the dead letter topics accept
 * @param streamsHeaders whether the error is repeated under the header names of Kafka Streams
 */
public record DeadLetterFormat(int maxBytes, boolean streamsHeaders) {}
