package io.tailrace.engine.mapping;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;

/**
 * The topic names, table names and header values that the engine needs to convert captured rows to Kafka records.
 *
 * @param ceSource value of the {@code ce_source} header
 * @param rawEvents topic for outbox rows
 * @param rawCommands topic for command rows and control messages
 * @param mode whether events are expected as rows or as WAL messages
 * @param slot identifies this engine's heartbeats
 * @param epoch the current epoch of the raw topics
 */
public record CaptureSettings(
        String ceSource,
        String rawEvents,
        String rawCommands,
        TableNames tables,
        OutboxMode mode,
        String slot,
        int epoch,
        RecordSizeLimit limit) {}
