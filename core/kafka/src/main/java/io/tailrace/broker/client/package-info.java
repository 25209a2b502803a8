/** Creates Kafka clients from validated settings, and classifies and explains their errors. */
@NullMarked
package io.tailrace.broker.client;

import org.jspecify.annotations.NullMarked;
