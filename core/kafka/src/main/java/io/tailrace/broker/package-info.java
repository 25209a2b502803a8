/**
 * Kafka support shared by the engine, router, executor and operations: client creation and validation, topic
 * provisioning, topic readers, consumer group offsets and their checkpoints, and error classification.
 */
@NullMarked
package io.tailrace.broker;

import org.jspecify.annotations.NullMarked;
