package io.tailrace.connect;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.IneffectiveSettings;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.engine.EngineHooks;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.ExternalProducer;
import io.tailrace.engine.publish.RecordSink;
import io.tailrace.kafka.topic.FittedPart;
import io.tailrace.runtime.parts.PartLibraries;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka Connect task that runs a {@link CdcEngine} and returns its transactions from {@link #poll}. The engine
 * retries database outages; a refusal fails the task. Connect calls all methods on the task's thread.
 */
public final class CaptureTask extends SourceTask {

    private static final Logger LOG = LoggerFactory.getLogger(CaptureTask.class);

    /** Connect can pause or stop a task only between polls. */
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private record Capture(Part engine, TransactionHandover handover, Thread starter) {}

    private @Nullable TaskMonitoring monitoring;
    private @Nullable Capture capture;
    private volatile @Nullable Throwable startFailure;

    /** Called by Kafka Connect through reflection. */
    public CaptureTask() {}

    @Override
    public String version() {
        return CaptureConnector.VERSION;
    }

    @Override
    public void start(Map<String, String> properties) {
        requireSupportedWorker();
        ProducerSettings producer = ProducerObserver.settingsOf(String.valueOf(properties.get("name")))
                .filter(_ -> context.transactionContext() != null)
                .orElseThrow(
                        () -> new ConnectException(
                                "Tailrace needs distributed workers with"
                                        + " exactly.once.source.support=enabled, and the settings of connect-config/tailrace-capture.json"));
        // The engine derives the largest row from the compression.
        TailraceConfig config = new ConnectorSettings(properties)
                .config(Map.of("kafka.properties.compression.type", producer.compression()));
        producer.requireSuitable(config.topics().maxMessageBytes());

        TransactionHandover handover = new TransactionHandover(config.slot());
        PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        // An engine that cannot stop fails its task. It must not end the worker.
        EngineHooks hooks = new EngineHooks(
                () -> {}, BatchListener.NONE, Optional.of(new TaskProducer(producer, config.kafka(), handover)));
        IneffectiveSettings.find(config, Set.of()).forEach(warning -> LOG.warn("The setting {}", warning));
        Part engine = FittedPart.of(config, fitted -> {
            // The registry would keep the gauges of an engine that this one replaces.
            metrics.clear();
            return new CdcEngine(fitted, metrics, Clock.systemUTC(), hooks);
        });
        if (config.http().enabled()) {
            monitoring = new TaskMonitoring(config.http(), metrics::scrape, engine);
        }
        // The engine may commit while it starts, and Connect polls only after this method has returned.
        capture = new Capture(engine, handover, Daemons.start("tailrace-start-" + config.slot(), () -> start(engine)));
    }

    private void start(Part engine) {
        try {
            engine.start();
        } catch (RuntimeException | Error e) {
            startFailure = e;
        }
    }

    private static void requireSupportedWorker() {
        try {
            PartLibraries.requireWorker(SourceTask.class.getClassLoader());
        } catch (StartRefused e) {
            throw new ConnectException(e.getMessage(), e);
        }
    }

    @Override
    public List<SourceRecord> poll() throws InterruptedException {
        Capture running = Objects.requireNonNull(capture);
        if (monitoring != null) {
            monitoring.ensureListening();
        }
        Throwable failure = startFailure;
        if (failure != null) {
            throw new ConnectException(failure.getMessage(), failure);
        }
        Health health = running.engine().health();
        if (health.state() == Health.State.FAILED) {
            throw new ConnectException(health.detail());
        }
        List<SourceRecord> transaction = running.handover().take(POLL_TIMEOUT);
        if (!transaction.isEmpty()) {
            context.transactionContext().commitTransaction(transaction.getLast());
        }
        return transaction;
    }

    /** With exactly-once support, Connect calls this after the record's transaction has committed. */
    @Override
    public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
        Objects.requireNonNull(capture).handover().committed(record);
    }

    @Override
    public void stop() {
        if (monitoring != null) {
            monitoring.close();
        }
        if (capture == null) {
            return;
        }
        capture.handover().stop();
        capture.starter().interrupt();
        try {
            capture.starter().join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            capture.engine().close();
        }
    }

    /** Connect's producer, as the engine sees it. */
    private record TaskProducer(ProducerSettings settings, KafkaConfig kafka, TransactionHandover handover)
            implements ExternalProducer {

        @Override
        public String transactionalId() {
            return settings.transactionalId();
        }

        @Override
        public void verify() {
            settings.requireInCluster(kafka);
        }

        @Override
        public RecordSink open() {
            return handover.open();
        }
    }
}
