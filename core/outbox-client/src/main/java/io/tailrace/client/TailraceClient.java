package io.tailrace.client;

import io.tailrace.client.trace.Tracing;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.OutboxMode;
import org.jspecify.annotations.Nullable;

/**
 * An application's entry point for publishing events, scheduling commands and deduplicating received events.
 *
 * <p>Create one client per database. It holds no connection and need not be closed. Thread-safe.
 */
public final class TailraceClient {

    private final Outbox outbox;
    private final Commands commands;
    private final Schedules schedules;
    private final Inbox inbox;

    private TailraceClient(TableNames tables, OutboxMode mode, RowWriter writer, JsonWriter json) {
        this.outbox = new Outbox(tables, mode, writer, json);
        this.commands = new Commands(tables, writer, json);
        this.schedules = new Schedules(tables);
        this.inbox = new Inbox(tables);
    }

    /** Creates a client with the default table names and no origin. */
    public static TailraceClient create() {
        return builder().build();
    }

    /** Returns a builder for a client with custom settings. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the API for publishing events. */
    public Outbox outbox() {
        return outbox;
    }

    /** Returns the API for scheduling commands. */
    public Commands commands() {
        return commands;
    }

    /** Returns the API for recurring commands. */
    public Schedules schedules() {
        return schedules;
    }

    /** Returns the API for handling each received event once. */
    public Inbox inbox() {
        return inbox;
    }

    /** Configures a {@link TailraceClient}. Not thread-safe. */
    public static final class Builder {

        private TableNames tables = TableNames.DEFAULT;
        private OutboxMode outboxMode = OutboxMode.TABLE;
        private OriginProvider origin = () -> Origin.NONE;
        private @Nullable Tracing tracing;
        private JsonWriter json = payload -> {
            throw new IllegalStateException(
                    "the client has no JSON mapper for " + payload.getClass().getName()
                            + "; build it with TailraceClient.builder().json(mapper::writeValueAsString)");
        };

        private Builder() {}

        /** Sets the schema and table names. Defaults to {@link TableNames#DEFAULT}. */
        public Builder tables(TableNames names) {
            this.tables = names;
            return this;
        }

        /**
         * Sets whether events are written as table rows (the default) or WAL messages. Messages are cheaper and need no
         * purging, but cannot be queried or republished. Commands are always table rows.
         */
        public Builder outboxMode(OutboxMode mode) {
            this.outboxMode = mode;
            return this;
        }

        /** Sets the provider of the origin that is stored with each row. */
        public Builder origin(OriginProvider provider) {
            this.origin = provider;
            return this;
        }

        /** Sets how objects with {@link TailraceEvent} or {@link TailraceCommand} become JSON. Other rows do not need it. */
        public Builder json(JsonWriter writer) {
            this.json = writer;
            return this;
        }

        /** Records a span for each write, whose context replaces the origin's {@code traceparent}. Null, the default, is off. */
        public Builder tracing(@Nullable Tracing spans) {
            this.tracing = spans;
            return this;
        }

        /** Creates the client. */
        public TailraceClient build() {
            return new TailraceClient(tables, outboxMode, new RowWriter(new OriginResolver(origin), tracing), json);
        }
    }
}
