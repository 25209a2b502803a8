package io.tailrace.operations;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * An event as the outbox or the raw topic holds it.
 *
 * @param headers without those of a delivery
 * @param payload absent when the event has none
 */
public record StoredEvent(Headers headers, @Nullable Bytes payload) {}
