package io.tailrace.benchmarks.contender;

import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.Wait;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.runtime.Connect;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.util.FutureCallback;

/**
 * Runs Debezium with EventRouter in a distributed Kafka Connect worker, exactly once, with a transaction for each poll.
 * The worker keeps three copies of its own topics, so it needs three brokers.
 */
final class ConnectPipeline implements ContenderPipeline {

    private static final String NAME = "outbox";
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    private final Connect<?> worker;
    private final Map<String, String> connector;

    ConnectPipeline(ServerAddresses servers, BenchmarkDatabase database, Map<String, String> overrides) {
        connector = EventRouterPipeline.connectorSettings(servers, database);
        connector.put("name", NAME);
        connector.put("exactly.once.support", "required");
        connector.putAll(overrides);
        worker = new ConnectDistributed().startConnect(workerSettings(servers));
    }

    @Override
    public void start() {
        if (!Wait.until(START_TIMEOUT, 50, () -> worker.herder().isReady())) {
            throw new IllegalStateException("the Kafka Connect worker did not start within " + START_TIMEOUT);
        }
        FutureCallback<Herder.Created<ConnectorInfo>> created = new FutureCallback<>();
        worker.herder().putConnectorConfig(NAME, connector, false, created);
        try {
            created.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("Kafka Connect refused the connector", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while creating the connector", e);
        }
    }

    /** The worker logs a task's failure, and the harness shows that log when rows stop arriving. */
    @Override
    public long delivered() {
        return 0;
    }

    @Override
    public void close() {
        worker.stop();
    }

    private static Map<String, String> workerSettings(ServerAddresses servers) {
        Map<String, String> settings = new HashMap<>();
        settings.put("bootstrap.servers", servers.bootstrapServers());
        settings.put("group.id", "connect");
        settings.put("listeners", "http://" + ServerAddresses.HOST + ":" + LocalPorts.findFree());
        settings.put("exactly.once.source.support", "enabled");
        settings.put("plugin.discovery", "service_load");
        settings.put("offset.storage.partitions", "1");
        settings.put("status.storage.partitions", "1");
        for (String store : List.of("config", "offset", "status")) {
            settings.put(store + ".storage.topic", "connect." + store);
        }
        for (String part : List.of("key", "value")) {
            settings.put(part + ".converter", "org.apache.kafka.connect.json.JsonConverter");
            settings.put(part + ".converter.schemas.enable", "false");
        }
        return settings;
    }
}
