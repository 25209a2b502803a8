package io.tailrace.cli.runtime;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the routes when the configuration file changes or SIGHUP arrives. Other changes need a restart and are
 * logged.
 *
 * <p>An invalid file is rejected and logged once. So is a file that changes {@code redact}: routers and executors
 * cannot switch at the same moment, and a new route must not take effect without its redaction.
 *
 * <p>Changes are detected by content, not by modification time, because mounted files are swapped through links and
 * some editors write twice. A partly written file may be valid and misroute events, so content is applied only when two
 * consecutive reads match.
 */
final class ConfigReload implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigReload.class);

    static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** The delay between the two reads of a requested reload. */
    private static final Duration MOMENT = Duration.ofMillis(300);

    private final Content file;
    private final Function<String, TailraceConfig> reader;
    private final Consumer<RouterConfig> taker;
    private final Duration lookEvery;
    private final Semaphore asked = new Semaphore(0);
    private final Thread thread = Daemons.thread("tailrace-reload", this::run);

    // Accessed only by the reload thread.
    private TailraceConfig running;
    private String lastRead = "";
    private String seen = "";

    private final CountDownLatch closed = new CountDownLatch(1);

    /** Reads the current content of the file. */
    interface Content {
        String read() throws IOException;
    }

    /**
     * Starts polling the file.
     *
     * @param reader parses the content, and throws if it is invalid
     * @param running the configuration at startup
     * @param taker applies new routes, and throws if it cannot use them
     */
    ConfigReload(
            Content file,
            Function<String, TailraceConfig> reader,
            TailraceConfig running,
            Consumer<RouterConfig> taker,
            Duration lookEvery) {
        this.file = file;
        this.reader = reader;
        this.running = running;
        this.taker = taker;
        this.lookEvery = lookEvery;
        thread.start();
    }

    /** Requests a reload even if the file is unchanged, because its placeholders may have new values. Thread-safe. */
    void ask() {
        asked.release();
    }

    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
    }

    private void run() {
        while (closed.getCount() > 0) {
            try {
                boolean isAsked = asked.tryAcquire(lookEvery.toMillis(), TimeUnit.MILLISECONDS);
                asked.drainPermits();
                look(isAsked);
            } catch (InterruptedException stopping) {
                return;
            }
        }
    }

    private void look(boolean isAsked) throws InterruptedException {
        String text;
        try {
            text = file.read();
            if (isAsked) {
                lastRead = text;
                if (closed.await(MOMENT.toMillis(), TimeUnit.MILLISECONDS)) {
                    return;
                }
                text = file.read();
            }
        } catch (IOException unreadable) {
            // The file may be missing briefly while it is replaced.
            if (isAsked) {
                LOG.error("Cannot read the configuration, keeping the current routes: {}", unreadable.toString());
            }
            return;
        }
        boolean isWhole = text.equals(lastRead);
        lastRead = text;
        if (!isWhole) {
            if (isAsked) {
                asked.release();
            }
            return;
        }
        if (!isAsked && text.equals(seen)) {
            return;
        }
        seen = text;
        try {
            take(withoutRotation(reader.apply(text)), isAsked);
        } catch (RuntimeException refused) {
            // No reload failure may stop the running parts.
            LOG.error("Configuration change rejected, keeping the current routes: {}", refused.getMessage());
        }
    }

    /** Kafka's clients read rotated secrets themselves, so those need no restart. */
    private TailraceConfig withoutRotation(TailraceConfig next) {
        KafkaConfig kafka = running.kafka();
        return next.kafka().bootstrapServers().equals(kafka.bootstrapServers())
                        && next.kafka().properties().equals(kafka.currentProperties())
                ? next.with(kafka)
                : next;
    }

    private void take(TailraceConfig next, boolean isAsked) {
        if (!next.redact().equals(running.redact())) {
            throw new StartRefused(
                    "redact has changed, which requires a restart: until then the added paths are NOT hidden anywhere. "
                            + "Restart routers and executors, or revert redact to reload only the routes");
        }
        RouterConfig before = running.router();
        RouterConfig router = taken(before, next);
        boolean isNew = !router.equals(before);
        if (isNew) {
            taker.accept(router);
            running = running.with(router);
            LOG.info(
                    "Routes changed: rules={} default={}; waiting rows use the new routes when they become due",
                    router.routes().rules().size(),
                    router.routes().byDefault());
        }
        List<String> others = Arrays.stream(TailraceConfig.class.getRecordComponents())
                .filter(section -> !value(section, next).equals(value(section, running)))
                .map(RecordComponent::getName)
                .toList();
        if (!others.isEmpty()) {
            LOG.warn("Configuration changes require a restart: sections={}", others);
        } else if (isAsked && !isNew) {
            LOG.info("Configuration read again, nothing has changed");
        }
    }

    /**
     * Applies the settings that can change at runtime. Every part that reads one of them must also accept it through
     * {@link Part#reload}.
     */
    static RouterConfig taken(RouterConfig before, TailraceConfig next) {
        return before.with(next.router().routes(), next.router().retry());
    }

    private static Object value(RecordComponent section, TailraceConfig config) {
        if (section.getName().equals("sources")) {
            // A rotated secret file needs no restart.
            return config.sources().stream().map(SourceConfig::current).toList();
        }
        try {
            return section.getAccessor().invoke(config);
        } catch (ReflectiveOperationException bug) {
            throw new IllegalStateException(section + " cannot be read", bug);
        }
    }
}
