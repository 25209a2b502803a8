package io.tailrace.executor;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.WaitingCommand;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadTypes;
import io.tailrace.executor.run.ChannelHandlers;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries waiting commands against their handlers' types when an executor starts. A changed type would otherwise show only
 * when an old command is due, perhaps weeks after the deployment.
 */
final class WaitingPayloads {

    private static final Logger LOG = LoggerFactory.getLogger(WaitingPayloads.class);

    private WaitingPayloads() {}

    /** Warns from a thread of its own, which ends with its one query or with the pool. */
    static void warnInBackground(DataSource pool, TableNames tables, Handlers handlers) {
        if (handlers.names().isEmpty() || PayloadTypes.all(handlers).findAny().isEmpty()) {
            return;
        }
        Daemons.start("tailrace-payload-check", () -> {
            try (Connection connection = pool.getConnection()) {
                problems(connection, tables, handlers)
                        .forEach(problem -> LOG.warn(
                                "A waiting command does not fit its handler's type: {}; let the type read the old payload, or give it a new version and an upcaster",
                                problem));
            } catch (SQLException | RuntimeException e) {
                LOG.debug("Waiting commands were not tried against their handlers' types", e);
            }
        });
    }

    /** Returns at most one line for a name. Ends the connection's transaction. */
    static Collection<String> problems(Connection connection, TableNames tables, Handlers handlers)
            throws SQLException {
        ChannelHandlers commands = new ChannelHandlers(Topics.COMMANDS, handlers);
        Map<String, String> byName = new TreeMap<>();
        for (WaitingCommand row : WaitingCommand.sample(connection, tables)) {
            commands.problemIn(row.name(), row.payload().getBytes(StandardCharsets.UTF_8))
                    .ifPresent(problem -> byName.putIfAbsent(
                            row.name(), "name=%s rowId=%s: %s".formatted(row.name(), row.id(), problem)));
        }
        return byName.values();
    }
}
