/**
 * Validates incoming records, the first step in the router. Every record yields a {@link
 * io.tailrace.router.decode.DecodedRecord} or a {@link io.tailrace.router.decode.MalformedRecord}. This package never throws for
 * bad input and does not depend on Kafka.
 */
@NullMarked
package io.tailrace.router.decode;

import org.jspecify.annotations.NullMarked;
