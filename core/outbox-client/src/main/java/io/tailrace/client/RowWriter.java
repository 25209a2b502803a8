package io.tailrace.client;

import io.tailrace.client.trace.OpenSpan;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.Tracing;
import io.tailrace.client.trace.W3cContext;
import io.tailrace.contract.record.Origin;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes batches with the current origin and, if tracing is on, inside a span whose context the rows store. Thread-safe. */
final class RowWriter {
    private final OriginResolver origins;
    private final @Nullable Tracing tracing;

    RowWriter(OriginResolver origins, @Nullable Tracing tracing) {
        this.origins = origins;
        this.tracing = tracing;
    }

    /** @param sql returns a row's id in its first column */
    <T> List<T> write(Connection connection, RowBatch batch, RowBatch.BatchSql sql, RowBatch.ResultMapper<T> reader)
            throws SQLException {
        Origin origin = origins.current();
        if (tracing == null || batch.size() == 0) {
            return batch.write(connection, sql, origin, reader);
        }
        OpenSpan span = tracing.start(SpanSpec.messaging(
                SpanSpec.Kind.SEND, batch.commonName(), W3cContext.parse(origin.traceparent(), null)));
        try {
            if (batch.size() > 1) {
                span.set("messaging.batch.message_count", batch.size());
            }
            Optional<W3cContext> context = span.context();
            context.flatMap(W3cContext::tracestate).ifPresent(state -> batch.offerHeader(W3cContext.TRACESTATE, state));
            return batch.write(
                    connection, sql, context.map(own -> withTrace(origin, own)).orElse(origin), row -> {
                        if (batch.size() == 1) {
                            span.set("messaging.message.id", String.valueOf(row.getObject(1)));
                        }
                        return reader.read(row);
                    });
        } catch (SQLException | RuntimeException e) {
            span.fail(e.getClass().getName());
            throw e;
        } finally {
            span.close();
        }
    }

    private static Origin withTrace(Origin origin, W3cContext context) {
        return new Origin(
                origin.tenantId(),
                origin.userId(),
                origin.userRoles(),
                origin.correlationId(),
                origin.causationId(),
                context.traceparent());
    }
}
