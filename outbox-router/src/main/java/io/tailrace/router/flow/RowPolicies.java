package io.tailrace.router.flow;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.router.decode.InputLimits;
import io.tailrace.router.output.DeadLetterFormat;
import io.tailrace.router.output.RecordRedactor;

/** The size limits, redaction and dead letter format that the router applies to every row. */
public record RowPolicies(InputLimits inputLimits, RecordRedactor redactor, DeadLetterFormat deadLetterFormat) {

    /** Derives the policies from the configuration. */
    public static RowPolicies of(TailraceConfig config) {
        int maxBytes = config.topics().maxCarriedBytes();
        return new RowPolicies(
                // Leave room for the delivery headers that the router adds.
                new InputLimits(maxBytes - HeaderName.MAX_DELIVERY_BYTES),
                new RecordRedactor(
                        config.redact().secrets(),
                        config.topicNames(),
                        maxBytes,
                        config.redact().scrub() == RedactConfig.Scrub.ON_DONE),
                new DeadLetterFormat(maxBytes, config.router().streamsErrorHeaders()));
    }
}
