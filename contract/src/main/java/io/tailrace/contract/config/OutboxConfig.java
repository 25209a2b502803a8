package io.tailrace.contract.config;

import io.tailrace.contract.record.OutboxMode;
import java.util.Objects;

/**
 * Configures how handlers write events.
 *
 * @param mode as table rows or as WAL messages
 */
public record OutboxConfig(OutboxMode mode) {

    public static final OutboxConfig DEFAULT = new OutboxConfig(OutboxMode.TABLE);

    public OutboxConfig {
        Objects.requireNonNull(mode, "mode");
    }
}
