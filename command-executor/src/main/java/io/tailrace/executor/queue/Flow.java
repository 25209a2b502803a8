package io.tailrace.executor.queue;

import org.jspecify.annotations.Nullable;

/**
 * The rows of one name and tenant. Flows take turns for the workers.
 *
 * @param tenant null for the rows without a tenant
 */
public record Flow(String name, @Nullable String tenant) {}
