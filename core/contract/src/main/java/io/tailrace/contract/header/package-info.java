/** The names and encoding of Kafka record headers. Decoding never throws; delivery headers are replaced, never appended. */
@NullMarked
package io.tailrace.contract.header;

import org.jspecify.annotations.NullMarked;
