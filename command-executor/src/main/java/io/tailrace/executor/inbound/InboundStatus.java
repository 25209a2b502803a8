package io.tailrace.executor.inbound;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.tailrace.contract.SafeText;
import io.tailrace.executor.inbound.TopicState.Kind;
import io.tailrace.kafka.history.RowWatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shows the state of the received topics in metrics, the log and the health detail. One thread writes; any may read. */
final class InboundStatus implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(InboundStatus.class);

    private static final String PREFIX = "tailrace.inbound.";

    /** What became of a record. */
    enum Outcome {
        STORED,
        REPEATED,
        IGNORED,
        UNREADABLE
    }

    private static final class Topic {
        final String inbound;
        final Map<Outcome, Counter> records = new EnumMap<>(Outcome.class);
        volatile TopicState state = TopicState.READING;
        volatile long lag;

        Topic(String inbound) {
            this.inbound = inbound;
        }
    }

    private final MeterRegistry registry;
    private final String source;
    private final Map<String, Topic> topics = new TreeMap<>();
    private final List<Gauge> gauges = new ArrayList<>();
    private volatile boolean isActive;

    /** Decoding a record may wait for each of a registry's addresses in turn, which is an outage and not the record's fault. */
    final RowWatch watch = new RowWatch("receiver", Duration.ofMinutes(1));

    InboundStatus(MeterRegistry registry, String source, Map<String, String> inboundOfTopic) {
        this.registry = registry;
        this.source = source;
        Tags ofSource = Tags.of("source", source);
        gauge("active", "1 in the executor that receives", ofSource, () -> isActive ? 1 : 0);
        inboundOfTopic.forEach((name, inbound) -> {
            Topic topic = new Topic(inbound);
            topics.put(name, topic);
            Tags tags = ofSource.and("inbound", inbound, "topic", name);
            gauge("lag", "Offsets of the topic that are not received yet", tags, () -> topic.lag);
            gauge("waiting", "1 while a partition waits", tags, () -> topic.state.kind() == Kind.WAITING ? 1 : 0);
            gauge("refused", "1 until an operator seeks", tags, () -> topic.state.kind() == Kind.REFUSED ? 1 : 0);
            for (Outcome outcome : Outcome.values()) {
                topic.records.put(
                        outcome,
                        Counter.builder(PREFIX + "records")
                                .description("Records of other services, by what became of them")
                                .tags(tags.and("outcome", outcome.name().toLowerCase(Locale.ROOT)))
                                .register(registry));
            }
        });
    }

    private void gauge(String name, String description, Tags tags, Supplier<Number> value) {
        gauges.add(Gauge.builder(PREFIX + name, value)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    void count(String topic, Outcome outcome, int records) {
        Objects.requireNonNull(topic(topic).records.get(outcome)).increment(records);
    }

    void report(String name, TopicState state, long lag) {
        if (!isActive) {
            isActive = true;
            LOG.info("This executor receives the topics {}: source={}", topics.keySet(), source);
        }
        topic(name).lag = lag;
        change(name, state);
    }

    /** The receiver itself has failed, so every topic waits that is not refused. */
    void fail(String reason) {
        isActive = false;
        topics.forEach((name, topic) -> {
            if (topic.state.kind() != Kind.REFUSED) {
                change(name, TopicState.waiting(reason));
            }
        });
    }

    /** Another executor receives, and reports. */
    void standBy() {
        isActive = false;
        topics.values().forEach(topic -> {
            topic.state = TopicState.READING;
            topic.lag = 0;
        });
    }

    private void change(String name, TopicState next) {
        Topic topic = topic(name);
        TopicState previous = topic.state;
        topic.state = next;
        if (withoutNumbers(next).equals(withoutNumbers(previous))) {
            return;
        }
        switch (next.kind()) {
            case READING -> LOG.info("Receiving goes on: source={} topic={}", source, name);
            case WAITING -> LOG.warn("Receiving waits: source={} topic={} {}", source, name, next.reason());
            case REFUSED -> LOG.error("Receiving has stopped: source={} topic={} {}", source, name, next.reason());
        }
    }

    /** The messages of one outage differ in times and counts. */
    private static String withoutNumbers(TopicState state) {
        return state.reason().replaceAll("\\d", "");
    }

    /** Names the topics that wait or are refused; empty if there are none. */
    String detail() {
        return topics.entrySet().stream()
                .flatMap(each -> {
                    TopicState state = each.getValue().state;
                    return state.kind() == Kind.READING
                            ? Stream.empty()
                            : Stream.of("inbound %s: topic %s %s: %s"
                                    .formatted(
                                            each.getValue().inbound,
                                            each.getKey(),
                                            state.kind() == Kind.WAITING ? "waits" : "is refused",
                                            SafeText.singleLine(state.reason())));
                })
                .collect(Collectors.joining("; "));
    }

    private Topic topic(String name) {
        return Objects.requireNonNull(topics.get(name));
    }

    @Override
    public void close() {
        gauges.forEach(registry::remove);
    }
}
