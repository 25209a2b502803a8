package io.tailrace.contract.config;

import io.tailrace.contract.record.OutboxMode;
import java.util.Objects;

/**
 * Configures whether handlers write their events as outbox rows or as WAL messages.
 *
 * @param mode as table rows or as WAL messages
 */
public record OutboxConfig(OutboxMode mode) {

    public OutboxConfig {
        Objects.requireNonNull(mode, "mode");
    }
}
