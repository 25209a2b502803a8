package io.tailrace.engine.mapping;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.debezium.ColumnLayout;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.source.MovedTables;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Maps a row copied from an outbox table that was taken over from Debezium to an event that carries the finished Kafka
 * record in {@link VerbatimHeaders}. WAL messages never come here, because any role may be able to write them. Not
 * thread-safe.
 */
final class MovedRowMapper {

    private static final ColumnLayout COLUMNS =
            ColumnLayout.named(List.of("id", "event_name", "ordering_key", "payload_binary"));

    private final RecordSizeLimit limit;
    private final MovedTables tables;
    private final TableRowMapper eventMapper;
    private final Map<String, EventRouterConverter> converters = new HashMap<>();

    MovedRowMapper(CaptureSettings settings, MovedTables tables) {
        this.limit = settings.limit();
        this.tables = tables;
        this.eventMapper = new TableRowMapper(settings, RecordKind.EVENT, COLUMNS);
    }

    /** A row that cannot be converted becomes a dead letter. */
    CapturedRecord map(TableRowMapper outbox, @Nullable Object[] row, Bytes ceTime, Bytes xid) {
        RowValidation validation = new RowValidation();
        EventRouterConverter.Converted converted;
        try {
            converted = convert(outbox.get(row, "payload_binary"));
        } catch (IllegalArgumentException e) {
            validation.addError(String.valueOf(e.getMessage()));
            return outbox.map(row, validation, ceTime, xid);
        }
        // The name differs from the outbox row's, so a replay never takes that row's payload for the record's value.
        @Nullable
        Object[] event = {
            Objects.requireNonNull(outbox.get(row, "id")).array(),
            VerbatimHeaders.EVENT_NAME,
            converted.orderingKey(),
            converted.value()
        };
        CapturedRecord record = eventMapper.map(event, validation, ceTime, xid);
        Headers.Builder headers = record.headers().toBuilder();
        converted.headers().entries().forEach(header -> headers.add(header.key(), header.value()));
        return limit.fit(new CapturedRecord(record.topic(), record.key(), record.value(), headers.build()));
    }

    private EventRouterConverter.Converted convert(@Nullable Bytes payload) {
        List<@Nullable String> fields = MovedTable.parseRow(payload == null ? "" : payload.utf8());
        String id = String.valueOf(fields.getFirst());
        return converters.computeIfAbsent(id, this::load).convert(fields.subList(1, fields.size()));
    }

    private EventRouterConverter load(String id) {
        Optional<String> definition =
                MessageMapper.isUuid(Bytes.utf8(id).array()) ? tables.definition(id) : Optional.empty();
        return new EventRouterConverter(
                id,
                MovedTable.fromJson(definition.orElseThrow(() -> new IllegalArgumentException(
                        "the row belongs to no table that was moved in from Debezium with tailrace db move-in"))));
    }
}
