package io.tailrace.router.routing;

import io.tailrace.contract.record.Reason;

/**
 * A broker's permanent rejection of one record.
 *
 * @param reason the reason for the dead letter
 * @param message the broker's error message
 */
public record BrokerRejection(Reason reason, String message) {}
