package io.tailrace.kafka.client;

import io.tailrace.contract.BackgroundLoop;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts {@linkplain BackgroundLoop loops} that call Kafka, and logs their failures with advice for the operator. */
public final class BackgroundTasks {

    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTasks.class);

    private BackgroundTasks() {}

    /** @param name used in log messages and in the thread name */
    public static BackgroundLoop start(String name, Duration initialDelay, Duration interval, Runnable task) {
        return BackgroundLoop.every(
                        "tailrace-" + name.replace(' ', '-'),
                        interval,
                        task,
                        e -> LOG.warn("Background task '{}' failed and is retried{}", name, KafkaErrors.advice(e), e))
                .startAfter(initialDelay);
    }
}
