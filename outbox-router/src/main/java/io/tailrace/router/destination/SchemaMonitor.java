package io.tailrace.router.destination;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.kafka.topic.TopicSchemaStore;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.ContractCheck;
import io.tailrace.router.routing.SchemaLookup;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a router's {@link SchemaIds} current on a thread of its own, so that no stream thread waits for the registry.
 * It has no thread unless a destination is encoded. Thread-safe.
 */
public final class SchemaMonitor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SchemaMonitor.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final BackgroundLoop loop = BackgroundLoop.every(
            "tailrace-router-schemas",
            INTERVAL,
            this::check,
            bug -> LOG.error("Checking the schema ids failed and is retried", bug));

    private final ContractsConfig contracts;
    private final Contracts checked;
    private final @Nullable SchemaIds ids;

    /** Starts the thread. The registry is first asked when an event needs an id. */
    public SchemaMonitor(TailraceConfig config, RouterMetrics metrics, Clock clock) {
        this.contracts = config.contracts();
        this.checked = contracts.contracts().withSecrets(config.redact().secrets());
        if (contracts.encodedTopics().isEmpty()) {
            this.ids = null;
            return;
        }
        RegistrySettings settings = contracts.registry().orElseThrow();
        SchemaStore store = new TopicSchemaStore(config);
        SchemaIds.Source source = new SchemaIds.Source(
                Formats.require("contracts.registry").registry(settings, store, clock),
                settings.url(),
                contracts::subject,
                store);
        this.ids = new SchemaIds(source, metrics, clock, loop::wake);
        loop.startAfter(INTERVAL);
    }

    /** Returns the check of the configured contracts, which encodes with this monitor's ids. */
    public ContractCheck contractCheck() {
        if (ids != null) {
            return new ContractCheck(checked, contracts::encodes, ids);
        }
        return checked.all().isEmpty() ? ContractCheck.NONE : new ContractCheck(checked, _ -> false, SchemaLookup.NONE);
    }

    /** Describes the schemas that rows wait for in one line; empty if there are none. */
    public Optional<String> describeUnavailable() {
        return ids == null ? Optional.empty() : ids.describeUnavailable();
    }

    /** Forgets the schemas that rows wait for. Those that rows still need are looked up again. */
    public void onRoutesChanged() {
        if (ids != null) {
            ids.forgetUnavailable();
        }
    }

    private void check() {
        while (ids != null && !loop.isStopped() && ids.checkNext()) {
            // One at a time, so that a schema that is needed meanwhile comes next.
        }
    }

    @Override
    public void close() {
        loop.stopNow();
    }
}
