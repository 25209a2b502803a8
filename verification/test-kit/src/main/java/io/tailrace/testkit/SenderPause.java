package io.tailrace.testkit;

import java.lang.reflect.Field;
import java.util.HashSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;

/**
 * Holds a real producer's network thread after it has found no unsent records, and before it looks for a commit
 * request. A busy machine does the same by chance.
 */
public final class SenderPause {

    private static final long PAUSE_MILLIS = 300;

    private SenderPause() {}

    /** Returns when the pause has begun. The producer must have no unanswered records. */
    public static void begin(KafkaProducer<?, ?> producer) throws ReflectiveOperationException, InterruptedException {
        Object accumulator = field(KafkaProducer.class, "accumulator").get(producer);
        Object batches = field(accumulator.getClass(), "incomplete").get(accumulator);
        Field incomplete = field(batches.getClass(), "incomplete");
        // A batch is answered shortly before it leaves this set.
        while ((boolean) accumulator.getClass().getMethod("hasIncomplete").invoke(accumulator)) {
            Thread.sleep(1);
        }
        PausingSet pausing = new PausingSet();
        incomplete.set(batches, pausing);
        do {
            // Wakes the network thread.
            producer.flush();
        } while (!pausing.paused.await(10, TimeUnit.MILLISECONDS));
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** The producer's unanswered batches. The first look at them returns late. */
    @SuppressWarnings("serial") // never serialized
    private static final class PausingSet extends HashSet<Object> {

        final CountDownLatch paused = new CountDownLatch(1);

        @Override
        public synchronized boolean isEmpty() {
            boolean wasEmpty = super.isEmpty();
            if (paused.getCount() > 0) {
                paused.countDown();
                long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS);
                try {
                    // Waiting releases the lock under which the producer adds batches.
                    while (deadline - System.nanoTime() > 0) {
                        wait(PAUSE_MILLIS);
                    }
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                }
            }
            return wasEmpty;
        }
    }
}
