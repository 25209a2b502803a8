package io.tailrace.executor;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.executor.claim.ScheduledName;
import io.tailrace.executor.consumer.AnnouncedHandlers;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.KafkaClients;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of scheduled commands for which no running executor has a handler. A renamed command would otherwise show only when
 * it is due, perhaps weeks after the deployment.
 *
 * <p>In a rolling deployment, the old instances still handle and insert the old name while this executor starts. They cannot
 * be told from another service. So the table is read after the start, and again whenever one of the other sets of handlers
 * of that time has left the group. Thread-safe; single use.
 */
final class UnhandledCommands implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(UnhandledCommands.class);

    /** Also the time that executors which start together get to join the group and to announce their handlers. */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Handlers that outlast a deployment are likely to be another service's, and may never leave. */
    private static final Duration DEPLOYMENT_TIME = Duration.ofMinutes(10);

    private static final Duration LATER_INTERVAL = Duration.ofMinutes(1);

    private static final int MAX_LINES = 50;

    private final TailraceConfig config;
    private final Handlers handlers;
    private final PeerDiscovery peers;
    private final DataSource pool;
    private final AnnouncedHandlers announced;
    private final Deadline deployment = Deadline.after(DEPLOYMENT_TIME);
    private final BackgroundLoop loop = BackgroundLoop.paced(
            "tailrace-unhandled-commands",
            INTERVAL,
            () -> {
                step();
                return deployment.isExpired() ? LATER_INTERVAL : INTERVAL;
            },
            e -> LOG.debug("Failed to look for scheduled commands without a handler; will retry", e));

    // Used only by the loop's thread.
    private boolean hasAnnounced;
    private final Set<String> warnedOf = new HashSet<>();

    /** The digests of the other sets of handlers that have run since the first check. Null before that. */
    private @Nullable Set<String> remaining;

    UnhandledCommands(TailraceConfig config, Handlers handlers, PeerDiscovery peers, DataSource pool) {
        this.config = config;
        this.handlers = handlers;
        this.peers = peers;
        this.pool = pool;
        this.announced = new AnnouncedHandlers(config);
    }

    /** An executor without any handler, as that of a plain {@code tailrace run}, often starts before the application. */
    void start() {
        if (!handlers.names().isEmpty() || !handlers.events().subscriptions().isEmpty()) {
            loop.start();
        }
    }

    private void step() {
        if (!hasAnnounced) {
            announced.announce(handlers);
            hasAnnounced = true;
            return;
        }
        Set<String> others;
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            others = new HashSet<>(peers.describe(admin).keySet());
        }
        others.remove(handlers.digest());
        if (remaining != null && others.containsAll(remaining)) {
            return;
        }
        Predicate<String> isHandledElsewhere = announced.handledBy(others).orElse(null);
        if (isHandledElsewhere == null) {
            LOG.debug("Scheduled commands are not checked until all running executors have announced their handlers");
            return;
        }
        try (Connection connection = pool.getConnection()) {
            warn(scheduledNames(connection).stream()
                    .filter(each -> handlers.find(each.name()).isEmpty() && !isHandledElsewhere.test(each.name()))
                    .filter(each -> warnedOf.add(each.name()))
                    .toList());
        } catch (SQLException e) {
            LOG.debug("No database connection to look for scheduled commands without a handler; will retry", e);
            return;
        }
        if (remaining != null) {
            others.retainAll(remaining);
        }
        remaining = others;
        if (others.isEmpty()) {
            loop.stop();
        }
    }

    /** A failed read is not repeated, because it may have timed out on an overloaded database. */
    private List<ScheduledName> scheduledNames(Connection connection) {
        try {
            return ScheduledName.list(connection, config.source().tables(), ScheduledName.MAX_BYTES);
        } catch (SQLException e) {
            if (!loop.isStopped()) {
                LOG.info(
                        "Scheduled commands were not checked for missing handlers: source={} {}",
                        config.source().name(),
                        e.getMessage());
            }
            return List.of();
        }
    }

    private void warn(List<ScheduledName> unhandled) {
        unhandled.stream()
                .limit(MAX_LINES)
                .forEach(each -> LOG.warn(
                        "Scheduled commands have no handler in any running executor, and will not run when they are due:"
                                + " name={} version={} count={} firstDue={} source={}. If you have renamed the command or raised"
                                + " its version, keep the old name or version on the handler until these commands have run",
                        SafeText.of(each.name()),
                        RowName.command(each.name())
                                .name()
                                .map(name -> name.version(OptionalInt.empty()).orElse(1))
                                .orElse(1),
                        each.isSample() ? "at least " + each.count() : each.count(),
                        each.firstDue(),
                        config.source().name()));
        if (unhandled.size() > MAX_LINES) {
            LOG.warn(
                    "Scheduled commands of {} further names have no handler: source={}",
                    unhandled.size() - MAX_LINES,
                    config.source().name());
        }
    }

    /** A check changes nothing, so it need not finish. */
    @Override
    public void close() {
        loop.stopNow();
    }
}
