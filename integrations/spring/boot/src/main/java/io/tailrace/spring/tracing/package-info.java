/** Records Tailrace's spans as Micrometer observations. */
@NullMarked
package io.tailrace.spring.tracing;

import org.jspecify.annotations.NullMarked;
