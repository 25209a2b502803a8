package io.tailrace.proof.delivery;

import org.jspecify.annotations.Nullable;

/**
 * A committed row whose delivery is checked.
 *
 * @param key the ordering key; null if the row is unordered
 * @param number ascends in commit order within the key
 * @param mayWait whether the row may be undelivered at the end of the run
 */
public record CommittedRow(String id, @Nullable String key, long number, boolean mayWait) {}
