package io.tailrace.client;

import io.tailrace.client.trace.OpenSpan;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.Tracing;
import io.tailrace.client.trace.W3cContext;
import io.tailrace.contract.HandledTrace;
import io.tailrace.contract.record.Origin;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Writes batches with the current origin and, if tracing is on, inside a span whose context the rows store. Thread-safe. */
final class RowWriter {
    /** The statement that writes a batch. */
    interface Insert {
        List<RowBatch.Written> into(Connection connection) throws SQLException;
    }

    private interface Step<E extends Exception> {
        List<RowBatch.Written> run(Origin stored) throws E;
    }

    private final OriginResolver origins;
    private final @Nullable Tracing tracing;
    private final RowIds ids = new RowIds(Clock.systemUTC());

    RowWriter(OriginResolver origins, @Nullable Tracing tracing) {
        this.origins = origins;
        this.tracing = tracing;
    }

    List<RowBatch.Written> write(Connection connection, RowBatch batch, RowBatch.BatchSql sql) throws SQLException {
        return write(connection, batch, sql, currentOrigin());
    }

    Origin currentOrigin() {
        return origins.current();
    }

    List<RowBatch.Written> write(Connection connection, RowBatch batch, RowBatch.BatchSql sql, Origin given)
            throws SQLException {
        return inSpan(batch, given, origin -> batch.write(connection, sql, origin, ids));
    }

    /** Checks and traces the batch now, and leaves only its statement to the result. */
    Insert defer(RowBatch batch, RowBatch.BatchSql sql) {
        AtomicReference<Origin> stored = new AtomicReference<>(Origin.NONE);
        inSpan(batch, currentOrigin(), origin -> {
            stored.set(origin);
            return List.of();
        });
        Origin origin = Objects.requireNonNull(stored.get());
        return connection -> batch.write(connection, sql, origin, ids);
    }

    private <E extends Exception> List<RowBatch.Written> inSpan(RowBatch batch, Origin given, Step<E> step) throws E {
        Origin origin = origins.fit(given, batch);
        Optional<W3cContext> inherited = W3cContext.parse(
                origin.traceparent(), HandledTrace.stateOf(origin.traceparent()).orElse(null));
        if (tracing == null || batch.size() == 0) {
            offerState(batch, inherited);
            return step.run(origin);
        }
        OpenSpan span = tracing.start(SpanSpec.messaging(SpanSpec.Kind.SEND, batch.commonName(), inherited));
        try {
            if (batch.size() > 1) {
                span.set("messaging.batch.message_count", batch.size());
            }
            Optional<W3cContext> context = span.context();
            offerState(batch, context.or(() -> inherited));
            List<RowBatch.Written> written =
                    step.run(context.map(own -> withTrace(origin, own)).orElse(origin));
            if (written.size() == 1) {
                span.set("messaging.message.id", written.getFirst().id().toString());
            }
            return written;
        } catch (Exception e) {
            span.fail(e.getClass().getName());
            throw e;
        } finally {
            span.close();
        }
    }

    private static void offerState(RowBatch batch, Optional<W3cContext> context) {
        context.flatMap(W3cContext::tracestate).ifPresent(state -> batch.offerHeader(W3cContext.TRACESTATE, state));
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
