package io.tailrace.router.topology;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.flow.Assembly;
import io.tailrace.router.flow.Router;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.observe.TaskLanes;
import java.time.Duration;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka Streams processor that passes a task's records and timer ticks to its {@link Router}.
 *
 * <p>It schedules one punctuator for the next due time instead of a fixed interval. Kafka Streams commits after every
 * punctuation, so a fixed interval would cost an idle router fifty transactions per second.
 */
final class RouterProcessor extends ContextualProcessor<byte[], byte[], byte[], Outgoing> {

    /** Overdue rows are processed in the thread's next loop iteration. */
    private static final long SHORTEST_ALARM_MILLIS = 1;

    /** Bounds the delay in noticing a clock change. */
    private static final long LONGEST_ALARM_MILLIS = 60_000;

    private static final Cancellable NOT_SET = () -> {};

    private final Assembly assembly;
    private @Nullable Router router;
    private @Nullable TaskLanes counts;
    private Cancellable alarm = NOT_SET;
    private long alarmSetFor = Router.NOTHING_DUE;

    RouterProcessor(Assembly assembly) {
        this.assembly = assembly;
    }

    @Override
    public void init(ProcessorContext<byte[], Outgoing> context) {
        super.init(context);
        TaskLanes counted = assembly.metrics().opened();

        counts = counted;
        // A revived task still has a punctuator that refers to its previous Router.
        alarm.cancel();
        alarmSetFor = Router.NOTHING_DUE;
        Router.Stores stores = new Router.Stores(
                store(RouterTopology.LANE_STORE),
                store(RouterTopology.PARKED_STORE),
                store(RouterTopology.DUE_STORE),
                store(RouterTopology.PAST_STORE));
        Router opened = new Router(assembly, stores, counted, this::forward, Thrown::isSystemic);
        if (StreamsConfig.AT_LEAST_ONCE.equals(context().appConfigs().get(StreamsConfig.PROCESSING_GUARANTEE_CONFIG))) {
            opened.storesMayBeTorn();
        }
        router = opened;
        setAlarm(opened);
    }

    @Override
    public void close() {
        TaskLanes counted = counts;
        if (counted != null) {
            assembly.metrics().closed(counted);
        }
    }

    @Override
    public void process(Record<byte[], byte[]> record) {
        Router opened = router;
        RecordMetadata from = context().recordMetadata().orElse(null);
        if (opened == null || from == null) {
            throw new IllegalStateException(
                    "the processor is not initialized, or the record did not come from a source topic");
        }
        opened.take(assembly.rules()
                .door()
                .admit(new RawRecord(
                        from.topic(),
                        from.partition(),
                        from.offset(),
                        bytes(record.key()),
                        bytes(record.value()),
                        KafkaHeaders.from(record.headers()))));
        setAlarm(opened);
    }

    private void ring(Router opened) {
        // Punctuators repeat unless they are cancelled.
        alarm.cancel();
        alarmSetFor = Router.NOTHING_DUE;
        opened.tick();
        setAlarm(opened);
    }

    private void setAlarm(Router opened) {
        long next = opened.nextDue();
        if (next == alarmSetFor) {
            return;
        }
        alarm.cancel();
        alarmSetFor = next;
        alarm = next == Router.NOTHING_DUE ? NOT_SET : schedule(opened, next);
    }

    private Cancellable schedule(Router opened, long next) {
        long now = assembly.clock().millis();
        long wait = next <= now ? SHORTEST_ALARM_MILLIS : Math.min(next - now, LONGEST_ALARM_MILLIS);
        return context().schedule(Duration.ofMillis(wait), PunctuationType.WALL_CLOCK_TIME, instant -> ring(opened));
    }

    /**
     * Uses the current time as the timestamp, so that retention starts when the row is routed, however long it has
     * waited.
     */
    private void forward(Outgoing outgoing) {
        Bytes key = outgoing.key();
        context()
                .forward(new Record<>(
                        key == null ? null : key.array(),
                        outgoing,
                        assembly.clock().millis(),
                        KafkaHeaders.to(outgoing.headers())));
    }

    private ByteStore store(String name) {
        return new StreamsStore(context().getStateStore(name));
    }

    private static @Nullable Bytes bytes(byte @Nullable [] array) {
        return array == null ? null : Bytes.of(array);
    }
}
