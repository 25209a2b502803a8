package io.tailrace.operations.status;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.ProgressReader;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.StallRule.PartWait;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an executor, and reports the {@linkplain StatusVerdict#stalls stalls} of its installation in the log, in the
 * detail of its health and in a gauge. It never changes the state of that health, because restarting this process
 * would not help. Thread-safe; single use.
 */
public final class StallWatch implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_IN_DETAIL = 3;

    private final Part executor;
    private final TailraceConfig config;
    private final MeterRegistry registry;
    private final Clock clock;
    private final Duration interval;
    private final StallLog log = new StallLog();
    private final List<Gauge> gauges = new CopyOnWriteArrayList<>();
    private final BackgroundLoop loop;
    private final Object stopping = new Object();

    // Accessed only by the loop's thread.
    private final ProgressReader kafka;
    private Optional<KafkaProgress> lastProgress = Optional.empty();
    private Optional<Instant> waitingSince = Optional.empty();

    /** Opens no connection before its first look. */
    public StallWatch(Part executor, TailraceConfig config, MeterRegistry registry, Clock clock) {
        this(executor, config, registry, clock, INTERVAL);
    }

    /** @param interval the pause before each look */
    public StallWatch(Part executor, TailraceConfig config, MeterRegistry registry, Clock clock, Duration interval) {
        this.executor = executor;
        this.config = config;
        this.registry = registry;
        this.clock = clock;
        this.interval = interval;
        this.kafka = new ProgressReader(config, clock);
        this.loop = BackgroundLoop.every(
                        "tailrace-stall-watch",
                        interval,
                        this::look,
                        bug -> LOG.error("Unexpected error while checking progress; rows are not affected", bug))
                .whenEnded(this::disconnect);
    }

    @Override
    public String name() {
        return executor.name();
    }

    @Override
    public void start() {
        executor.start();
        Stream.of(Kind.values()).filter(Kind::isStall).map(this::gauge).forEach(gauges::add);
        loop.startAfter(interval);
    }

    private Gauge gauge(Kind kind) {
        return Gauge.builder(
                        "tailrace.stalls",
                        () -> log.current().stream()
                                .filter(stall -> stall.kind() == kind)
                                .count())
                .description("Causes for which due work makes no progress")
                .tag("kind", kind.text())
                .strongReference(true)
                .register(registry);
    }

    /** The executor's own detail comes first. */
    @Override
    public Health health() {
        Health own = executor.health();
        if (loop.isStopped()) {
            return own;
        }
        Stream<String> stalls = log.current().stream()
                .filter(stall -> !stall.title().text().equals(PartWait.title(name())))
                .limit(MAX_IN_DETAIL)
                .map(stall -> "stalled: " + StallLog.text(stall));
        String detail = Stream.concat(Stream.of(own.detail()).filter(text -> !text.isEmpty()), stalls)
                .collect(Collectors.joining("; "));
        return new Health(own.state(), detail, own.canTakeOver());
    }

    /** A look changes nothing, so it need not finish. */
    @Override
    public void close() {
        synchronized (stopping) {
            if (!loop.isStopped()) {
                loop.stopNow();
            }
        }
        gauges.forEach(registry::remove);
        gauges.clear();
        executor.close();
        loop.join(STOP_TIMEOUT);
    }

    /** Clears the stop's interrupt first. With it, Kafka's consumer would log an error and throw. */
    private void disconnect() {
        synchronized (stopping) {
            Thread.interrupted();
        }
        kafka.close();
    }

    private void look() {
        Reading<KafkaProgress> progress = readProgress();
        try (WatchReadings readings = new WatchReadings(config, progress, lastProgress)) {
            StatusVerdict verdict = StatusVerdict.ofStalls(config, readings, ownWait(), clock.instant());
            if (!loop.isStopped()) {
                log.update(verdict.stalls(), unread(verdict));
            }
        }
        lastProgress = progress.value();
    }

    private Reading<KafkaProgress> readProgress() {
        try {
            return Reading.of(kafka.read());
        } catch (KafkaException e) {
            LOG.debug("Cannot read Kafka for the check of progress", e);
            return Reading.failed(e.toString());
        }
    }

    /** Other readers find this in the history. */
    private List<PartWait> ownWait() {
        Health own = executor.health();
        waitingSince = own.isAvailable() ? Optional.empty() : Optional.of(waitingSince.orElseGet(clock::instant));
        String text = own.detail().isEmpty() ? "Its start is slow." : "It reports: " + own.detail();
        return waitingSince.map(since -> new PartWait(name(), text, since)).stream()
                .toList();
    }

    private static Set<String> unread(StatusVerdict verdict) {
        return verdict.concerns()
                .filter(concern -> concern.kind().level() == Concern.Level.UNKNOWN)
                .map(concern -> concern.title().text())
                .collect(Collectors.toSet());
    }
}
