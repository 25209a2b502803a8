package io.tailrace.operations.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.read.RawEventFetcher;
import io.tailrace.kafka.read.RawEventFetcher.Location;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.schema.SecretTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Loads the events of inbox rows from the raw topic, or else from the outbox. Not thread-safe. */
public final class InboxEventLoader implements AutoCloseable {

    private final TailraceConfig config;
    private final RawEventFetcher raw;

    public InboxEventLoader(TailraceConfig config) {
        this.config = config;
        this.raw = new RawEventFetcher(config);
    }

    /** Returns the event of each row, in the order of the rows; empty where neither topic nor table has it. */
    public List<Optional<StoredEvent>> load(Connection connection, List<InboxRow> rows) throws SQLException {
        Map<Location, StoredEvent> captured =
                raw.fetch(rows.stream().map(InboxEventLoader::locationOf).toList());
        Secrets secrets = new SecretTable(config.source().tables())
                .readWith(connection, config.redact())
                .hidden();
        List<Optional<StoredEvent>> events = new ArrayList<>();
        for (InboxRow row : rows) {
            StoredEvent event = captured.get(locationOf(row));
            events.add(event != null ? Optional.of(event) : fromOutbox(connection, row, secrets));
        }
        return events;
    }

    @Override
    public void close() {
        raw.close();
    }

    private static Location locationOf(InboxRow row) {
        return new Location(row.rawPartition(), row.rawOffset(), row.id().toString());
    }

    private Optional<StoredEvent> fromOutbox(Connection connection, InboxRow row, Secrets secrets) throws SQLException {
        String name = Objects.toString(row.name(), "");
        // Stricter than a replay: an inbox row has no tenant, so it cannot prove that a row's secrets are its own.
        if (!secrets.ofEvent(name).isEmpty()) {
            return Optional.empty();
        }
        return new OutboxReader(config.source().tables())
                .find(connection, row.id(), name, row.orderingKey())
                .flatMap(stored -> stored.forHandler(config.contracts().contracts()))
                .map(event -> new StoredEvent(
                        event.headers().with(HeaderName.CE_SOURCE, config.ceSource()), event.payload()));
    }
}
