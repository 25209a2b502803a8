package io.tailrace.cli.runtime;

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
 * Reads the configuration again when its file has changed or SIGHUP comes, and hands on its routes; all else waits for the next start,
 * and is named. A file that cannot be used changes nothing and is named once; so does one that names other secrets: a route that came with
 * its secrets would otherwise go without them. The content is compared, not the time: mounted files are
 * exchanged by links, and some editors write twice. Half a file may be valid, and send events to a wrong topic: a text is taken only when
 * two successive looks read the same.
 */
final class ConfigReload implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigReload.class);

    static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** Between the two looks when it is asked to read at once. */
    private static final Duration MOMENT = Duration.ofMillis(300);

    private final Content file;
    private final Function<String, TailraceConfig> reader;
    private final Consumer<RouterConfig> taker;
    private final Duration lookEvery;
    private final Semaphore asked = new Semaphore(0);
    private final Thread thread = new Thread(this::run, "tailrace-reload");

    // Of the thread alone.
    private TailraceConfig running;
    private String lastRead = "";
    private String seen = "";

    private final CountDownLatch closed = new CountDownLatch(1);

    /** What the file holds at this moment. */
    interface Content {
        String read() throws IOException;
    }

    /**
     * Begins to look.
     *
     * @param reader of the file's text; throws with a message of what is wrong
     * @param running what the process was started with
     * @param taker of the routes; throws if it cannot use them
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
        thread.setDaemon(true);
        thread.start();
    }

    /** Reads it now, changed or not: what it takes from variables and other files may have changed. Any thread. */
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
            // While it is exchanged, or for longer.
            if (isAsked) {
                LOG.error("Configuration cannot be read, the routes stay as they are: {}", unreadable.toString());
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
            // Whatever it is: what runs goes on with what it has.
            LOG.error("Changed configuration is not taken, the routes stay as they are: {}", refused.getMessage());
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
                    "redact has changed, and only a start takes that up: until then what it newly names is NOT"
                            + " hidden anywhere. Start router and executors anew; for a change of routes alone put redact back");
        }
        RouterConfig before = running.router();
        RouterConfig router = taken(before, next);
        boolean isNew = !router.equals(before);
        if (isNew) {
            taker.accept(router);
            running = running.with(router);
            LOG.info(
                    "Routes changed: rules={} default={}; rows that wait follow them when their wait is over",
                    router.routes().rules().size(),
                    router.routes().byDefault());
        }
        List<String> others = Arrays.stream(TailraceConfig.class.getRecordComponents())
                .filter(section -> !value(section, next).equals(value(section, running)))
                .map(RecordComponent::getName)
                .toList();
        if (!others.isEmpty()) {
            LOG.warn("Configuration changed where only a start takes it up: sections={}", others);
        } else if (isAsked && !isNew) {
            LOG.info("Configuration read again, nothing has changed");
        }
    }

    /**
     * What of a changed configuration is taken up while parts run. Each part that reads one of these keys has to take it from
     * {@link Part#reload} as well.
     */
    static RouterConfig taken(RouterConfig before, TailraceConfig next) {
        return before.with(next.router().routes(), next.router().retry());
    }

    private static Object value(RecordComponent section, TailraceConfig config) {
        if (section.getName().equals("sources")) {
            // A rotated file needs no restart.
            return config.sources().stream().map(SourceConfig::current).toList();
        }
        try {
            return section.getAccessor().invoke(config);
        } catch (ReflectiveOperationException bug) {
            throw new IllegalStateException(section + " cannot be read", bug);
        }
    }
}
