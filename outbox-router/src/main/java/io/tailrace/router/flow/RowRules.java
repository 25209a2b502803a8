package io.tailrace.router.flow;

import io.tailrace.router.decode.Door;
import io.tailrace.router.deliver.LetterForm;
import io.tailrace.router.deliver.Redaction;
import io.tailrace.router.lane.LaneLimits;

/** The size limits, redaction and dead letter format that the router applies to every row. */
public record RowRules(Door door, LaneLimits limits, Redaction redaction, LetterForm letters) {}
