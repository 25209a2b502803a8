/**
 * Records Tailrace's spans with the OpenTelemetry API.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/applications.md for the design.
 */
@NullMarked
package io.tailrace.opentelemetry;

import org.jspecify.annotations.NullMarked;
