package io.tailrace.executor.inbound;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.executor.inbound.InboundDecoder.EncodedValues;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.TopicSchemaStore;
import io.tailrace.postgres.AdvisoryLocks;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inserts the records of other services' topics into the outbox of one source. Every executor has a receiver, and an
 * advisory lock lets one of them work. A single one serves all inbounds, so that two topics cannot race for one event id.
 * Thread-safe; single use.
 */
public final class Receiver implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Receiver.class);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private final TailraceConfig config;
    private final Map<String, String> inboundOfTopic = new TreeMap<>();
    private final Map<String, InboundDecoder> decoders = new TreeMap<>();
    final InboundStatus status;
    private final BackgroundLoop loop;
    private final BackgroundLoop sampler;
    private final Instant startedAt;

    // Used only by the loop's thread.
    private @Nullable Connection connection;
    private @Nullable ReceiverSession session;

    Receiver(
            TailraceConfig config,
            Supplier<RoutesConfig> routes,
            EncodedValues encoded,
            MeterRegistry registry,
            Instant startedAt) {
        this.startedAt = startedAt;
        this.config = config;
        for (InboundConfig inbound : InboundConfig.of(config)) {
            InboundDecoder decoder = new InboundDecoder(inbound, config, routes, encoded);
            inbound.topics().forEach(topic -> {
                inboundOfTopic.put(topic, inbound.name());
                decoders.put(topic, decoder);
            });
        }
        this.status = new InboundStatus(registry, config.source().name(), inboundOfTopic);
        this.sampler = status.watch.sampler();
        this.loop = BackgroundLoop.paced(
                        "tailrace-receiver-" + config.source().name(), RETRY_INTERVAL, this::step, this::logUnexpected)
                .whenEnded(this::endSession);
    }

    /**
     * Returns the receiver of a source, or empty if that has no inbound. No connection is opened before {@link #start}.
     *
     * @param config a configuration with exactly one source
     * @throws StartRefused if encoded topics could not be decoded
     */
    public static Optional<Receiver> of(
            TailraceConfig config, Supplier<RoutesConfig> routes, MeterRegistry registry, Clock clock) {
        requireRegistry(config);
        return InboundConfig.of(config).isEmpty()
                ? Optional.empty()
                : Optional.of(new Receiver(config, routes, encodedValues(config, clock), registry, clock.instant()));
    }

    /** @throws StartRefused if an inbound is encoded, and no registry is named */
    public static void requireRegistry(TailraceConfig config) {
        for (InboundConfig inbound : InboundConfig.of(config)) {
            if (inbound.encoding() == InboundConfig.Encoding.REGISTRY
                    && config.contracts().registry().isEmpty()) {
                throw new StartRefused(
                        "inbound.%s.encoding is registry, but no registry is named; set contracts.registry.url"
                                .formatted(inbound.name()));
            }
        }
    }

    private static EncodedValues encodedValues(TailraceConfig config, Clock clock) {
        Optional<RegistrySettings> settings = config.contracts().registry();
        if (settings.isPresent()) {
            return Formats.require("contracts.registry").registry(settings.get(), new TopicSchemaStore(config), clock)
                    ::decode;
        }
        // Stored as they are, such values could never be replayed as JSON.
        return (_, _, _) -> {
            throw new RegistryUnavailableException("set contracts.registry.url to the sender's registry, and restart");
        };
    }

    public void start() {
        sampler.start();
        loop.start();
    }

    /** Ready unless it is stuck on one record. */
    public Health health() {
        return status.watch
                .problem()
                .map(problem -> new Health(Health.State.WAITING, problem))
                .orElseGet(() -> new Health(Health.State.READY, detail()));
    }

    /** Names the topics that wait or are refused, with cause and fix; empty if there are none. */
    public String detail() {
        return status.detail();
    }

    private Duration step() {
        try {
            if (session == null) {
                session = tryToBegin();
            }
            if (session != null) {
                return session.step();
            }
            status.standBy();
        } catch (SQLException e) {
            fail(explain(e));
        } catch (KafkaException e) {
            fail(loop.isStopped() ? "" : KafkaErrors.describe(e, config.kafka()));
        } catch (RuntimeException | Error bug) {
            // The consumer may be past records that were not stored.
            endSession();
            fail("unexpected " + bug.getClass().getName() + "; see the executor's log");
            throw bug;
        }
        endSession();
        return RETRY_INTERVAL;
    }

    private @Nullable ReceiverSession tryToBegin() throws SQLException {
        Connection opened = Sessions.of(config.source(), SessionPurpose.WORKER)
                .named("tailrace receiver")
                .socketTimeout(InboundTable.IDLE_LIMIT)
                .openMigrated();
        connection = opened;
        AdvisoryLocks.expireAfter(opened, InboundTable.IDLE_LIMIT);
        return AdvisoryLocks.tryLock(
                        opened,
                        "tailrace receiver of " + config.source().tables().schema())
                ? new ReceiverSession(config, opened, inboundOfTopic, decoders, status, startedAt)
                : null;
    }

    static String explain(SQLException error) {
        if (mayQuotePayload(error)) {
            return "a trigger or constraint of the outbox rejects an event with SQLSTATE " + error.getSQLState()
                    + "; PostgreSQL's log has its message";
        }
        String message = String.valueOf(error.getMessage()).lines().findFirst().orElse("");
        return "42501".equals(error.getSQLState())
                ? "the executor's role lacks a right, or a row-security policy rejects an event; tailrace db check names"
                        + " a missing grant (" + message + ")"
                : "the database cannot store received events: " + message;
    }

    /** A function can raise any text with any SQLSTATE. Its errors have a context, but so have deadlocks and timeouts. */
    private static boolean mayQuotePayload(SQLException error) {
        ServerErrorMessage server = error instanceof PSQLException psql ? psql.getServerErrorMessage() : null;
        if (server == null) {
            return false;
        }
        boolean isServerTrouble = String.valueOf(error.getSQLState()).matches("(40|53|55|57|58)...")
                && !"exec_stmt_raise".equals(server.getRoutine());
        return BatchWriter.isCausedByRow(error) || (server.getWhere() != null && !isServerTrouble);
    }

    private void fail(String reason) {
        if (!loop.isStopped()) {
            status.fail(reason);
        }
    }

    private void logUnexpected(Throwable bug) {
        LOG.error(
                "Unexpected error while receiving; will retry: source={}",
                config.source().name(),
                bug);
    }

    /** Releases the lock. */
    private void endSession() {
        Connection locked = connection;
        ReceiverSession ended = session;
        connection = null;
        session = null;
        try (locked) {
            if (ended != null) {
                ended.close();
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("The receiver's session did not close cleanly", e);
        }
    }

    @Override
    public void close() {
        loop.close();
        sampler.close();
        status.close();
    }
}
