package io.tailrace.engine;

import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.ExternalProducer;
import java.util.Optional;

/**
 * The extension points of the engine: a callback for a stop that hangs, a batch listener and an external Kafka
 * producer.
 *
 * @param halt called if Debezium still runs after the stop timeout. Debezium may then keep the slot regardless of the
 *     server's timeouts, so that another engine can take over only after this process exits.
 * @param listener is told of each step of each batch
 * @param producer writes the records in place of the engine's own producer
 */
public record EngineHooks(Runnable halt, BatchListener listener, Optional<ExternalProducer> producer) {}
