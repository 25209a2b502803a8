/** Reads ranges and single records of Kafka topics, without a consumer group. */
@NullMarked
package io.tailrace.kafka.read;

import org.jspecify.annotations.NullMarked;
