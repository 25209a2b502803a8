/**
 * Lets a {@code @KafkaListener} read the typed events of a routed topic. Needs neither an executor nor a database.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 */
@NullMarked
package io.tailrace.spring.kafka;

import org.jspecify.annotations.NullMarked;
