package io.tailrace.operations.erase;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** Runs one channel's part of a round of {@code tailrace erase} in a session of the simulation. Single use. */
public final class SimulatedErasure {

    private final Connection connection;
    private final ChannelErasure channel;

    private SimulatedErasure(Connection connection, ChannelErasure channel) {
        this.connection = connection;
        this.channel = channel;
    }

    public static SimulatedErasure ofCommands(Connection connection, String key) throws SQLException {
        CommandRows rows = new CommandRows(TableNames.DEFAULT, new ErasureTarget(Optional.empty(), Optional.of(key)));
        List<Row> found = rows.find(connection, _ -> true, silent());
        return new SimulatedErasure(connection, new ChannelErasure(rows, found, silent()));
    }

    /** @param raw the headers of the events, in order */
    public static SimulatedErasure ofEvents(
            Connection connection, String source, String subscription, List<Headers> raw) throws SQLException {
        InboxRows rows = new InboxRows(TableNames.DEFAULT, source, new SubscriptionConfig(subscription, List.of("*")));
        List<Event> events =
                raw.stream().map(headers -> Event.of(headers).orElseThrow()).toList();
        List<Row> found = rows.find(connection, events, silent()).rows();
        return new SimulatedErasure(connection, new ChannelErasure(rows, found, silent()));
    }

    private static Progress silent() {
        return new Progress(_ -> {}, Duration.ofDays(1));
    }

    public void eraseLive() throws SQLException {
        channel.eraseLive(connection);
        connection.commit();
    }

    public boolean holdsBack(UUID id, String key) {
        return channel.holdsBack(id, key);
    }

    /** Returns the rows that both steps have erased. */
    public List<UUID> eraseRest(Predicate<UUID> hasLetter) throws SQLException {
        channel.eraseRest(connection, hasLetter);
        return channel.rows().stream()
                .map(Row::id)
                .filter(id -> !channel.left().contains(id))
                .toList();
    }
}
