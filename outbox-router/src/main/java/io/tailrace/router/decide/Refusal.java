package io.tailrace.router.decide;

import io.tailrace.contract.record.Reason;

/**
 * A broker's permanent rejection of one record.
 *
 * @param reason the reason for the dead letter
 * @param words the broker's error message
 */
public record Refusal(Reason reason, String words) {}
