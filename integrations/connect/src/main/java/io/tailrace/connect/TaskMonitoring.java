package io.tailrace.connect;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.HttpConfig;
import io.tailrace.runtime.parts.MonitoringServer;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a Kafka Connect task's metrics and health over HTTP, retrying until the port is free. A busy port must not
 * stop capture, because the task's predecessor on the same host may still hold it. Not thread-safe.
 */
final class TaskMonitoring implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TaskMonitoring.class);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

    private final HttpConfig config;
    private final Supplier<String> metrics;
    private final Part engine;
    private Deadline nextAttempt = Deadline.after(Duration.ZERO);
    private @Nullable MonitoringServer server;

    TaskMonitoring(HttpConfig config, Supplier<String> metrics, Part engine) {
        this.config = config;
        this.metrics = metrics;
        this.engine = engine;
    }

    void ensureListening() {
        if (server != null || !nextAttempt.isExpired()) {
            return;
        }
        try {
            server = MonitoringServer.start(config, metrics, () -> List.of(engine));
        } catch (StartRefused busy) {
            nextAttempt = Deadline.after(RETRY_INTERVAL);
            LOG.warn(
                    "The HTTP port cannot be opened. Capture continues without metrics, and tries the port again: {}",
                    busy.getMessage());
        }
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
