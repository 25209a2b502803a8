/** Records Tailrace's spans with the OpenTelemetry API. */
@NullMarked
package io.tailrace.opentelemetry;

import org.jspecify.annotations.NullMarked;
