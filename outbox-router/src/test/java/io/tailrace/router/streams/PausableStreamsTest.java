package io.tailrace.router.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class PausableStreamsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final AtomicInteger ticks = new AtomicInteger();

    /** Also fails if a release of Kafka Streams changes the field that the pause replaces. */
    @Test
    void pauseStopsTimersButNotTheStateUpdater(Stack stack, @TempDir Path state) {
        Topology topology = new Topology()
                .addSource("in", new ByteArrayDeserializer(), new ByteArrayDeserializer(), stack.createTopic("in", 1))
                .addProcessor("timer", Ticker::new, "in");
        Properties settings = new Properties();
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, stack.namespace() + ".paused");
        settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, stack.bootstrapServers());
        settings.put(StreamsConfig.STATE_DIR_CONFIG, state.toString());
        try (KafkaStreams streams =
                new RunningTopology.PausableStreams(topology, settings, new DefaultKafkaClientSupplier())) {
            streams.pause();
            streams.start();

            // A task becomes running only after the state updater has handled it.
            await().atMost(TIMEOUT).until(() -> streams.state() == KafkaStreams.State.RUNNING);
            await().during(Duration.ofMillis(500)).atMost(TIMEOUT).until(() -> ticks.get() == 0);
            assertThat(streams.isPaused())
                    .as("the pause that the state updater sees")
                    .isFalse();

            streams.resume();
            await().atMost(TIMEOUT).until(() -> ticks.get() > 0);
        }
    }

    private final class Ticker implements Processor<byte[], byte[], Void, Void> {

        @Override
        public void init(ProcessorContext<Void, Void> context) {
            context.schedule(Duration.ofMillis(1), PunctuationType.WALL_CLOCK_TIME, _ -> ticks.incrementAndGet());
        }

        @Override
        public void process(Record<byte[], byte[]> record) {}
    }
}
