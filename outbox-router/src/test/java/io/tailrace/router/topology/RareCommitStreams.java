package io.tailrace.router.topology;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.Throttling;
import io.tailrace.router.destination.DestinationRegistry;
import io.tailrace.router.destination.IntakeGate;
import io.tailrace.router.destination.RejectionTracker;
import io.tailrace.router.flow.RouterContext;
import io.tailrace.router.flow.RowPolicies;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.ReloadableRoutes;
import io.tailrace.router.routing.RoutingDecider;
import io.tailrace.router.routing.RoutingTable;
import io.tailrace.router.streams.StreamsSettings;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;

/** Runs the router's topology and clients in a Kafka Streams whose own commit interval outlasts any test. */
public final class RareCommitStreams {

    private static final int INTERVAL_MILLIS = (int) Duration.ofMinutes(14).toMillis();

    private RareCommitStreams() {}

    /** Needs the router's topics. The caller closes the result, and then the arguments. */
    public static KafkaStreams start(TailraceConfig config, Admin admin, DestinationRegistry destinations) {
        RouterMetrics metrics = new RouterMetrics(new SimpleMeterRegistry(), Clock.systemUTC());
        RoutingTable routes = RoutingTable.compile(
                config.router().routes(), config.router().retry(), config.topicNames(), List.of(), new ArrayList<>());
        RouterContext context = new RouterContext(
                config.topicNames(),
                List.of(),
                new RoutingDecider(new ReloadableRoutes(routes), _ -> DestinationStatus.writable(1 << 20, 1)),
                RowPolicies.of(config),
                metrics,
                Clock.systemUTC(),
                _ -> true);
        RouterOffsetInitializer offsets = new RouterOffsetInitializer(admin, config);
        offsets.ensureOffsets();
        Properties settings = StreamsSettings.of(config);
        settings.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, INTERVAL_MILLIS);
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG), INTERVAL_MILLIS);
        KafkaStreams streams = new KafkaStreams(
                RouterTopology.build(context),
                settings,
                new RouterClientSupplier(
                        new IntakeGate(metrics),
                        () -> false,
                        new RejectionTracker(() -> 0),
                        destinations,
                        new StreamThreadFailureHandler(() -> {}, _ -> {}, (_, _) -> {}, () -> 0),
                        offsets,
                        new Throttling("router", System::nanoTime),
                        config));
        streams.start();
        return streams;
    }
}
