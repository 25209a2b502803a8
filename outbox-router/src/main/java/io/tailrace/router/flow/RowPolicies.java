package io.tailrace.router.flow;

import io.tailrace.router.decode.InputLimits;
import io.tailrace.router.lane.LaneLimits;
import io.tailrace.router.output.DeadLetterFormat;
import io.tailrace.router.output.RecordRedactor;

/** The size limits, redaction and dead letter format that the router applies to every row. */
public record RowPolicies(
        InputLimits inputLimits, LaneLimits laneLimits, RecordRedactor redactor, DeadLetterFormat deadLetterFormat) {}
