/** Lets a {@code @KafkaListener} read the typed events of a routed topic. Needs neither an executor nor a database. */
@NullMarked
package io.tailrace.spring.kafka;

import org.jspecify.annotations.NullMarked;
