package io.tailrace.router.topology;

import io.tailrace.contract.Daemons;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Looks up true offsets in the background, and limits how long a stream thread waits for them between two polls.
 *
 * <p>Kafka Streams starts all restored tasks before it polls or commits again. Separate limits would add up, until the
 * running tasks' transaction is aborted. The lookups run one at a time, because each has connections of its own. For use
 * by one stream thread.
 */
final class OffsetLookups {

    private static final Duration WAIT_PER_POLL = Duration.ofSeconds(2);

    /** For a lookup that was too slow before. Not zero, because Kafka Streams asks again at once, and warns each time. */
    private static final Duration REPEATED_WAIT = Duration.ofMillis(200);

    private final UnaryOperator<Map<TopicPartition, OffsetAndMetadata>> findRewound;

    /** Its thread ends when it has no work, so it needs no shutdown. */
    private final ExecutorService background = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> Daemons.thread("tailrace-router-offsets", task));

    /** By the answer of Kafka that each lookup checks. */
    private final Map<Map<TopicPartition, OffsetAndMetadata>, Future<Map<TopicPartition, OffsetAndMetadata>>>
            unclaimed = new HashMap<>();

    private long waitedNanos;

    /** @param findRewound returns the true offsets where the given ones are behind them */
    OffsetLookups(UnaryOperator<Map<TopicPartition, OffsetAndMetadata>> findRewound) {
        this.findRewound = findRewound;
    }

    /**
     * Returns the true offsets where Kafka's answer is behind them.
     *
     * @throws TimeoutException if they are not known yet; the lookup continues, and a later call gets its result
     */
    Map<TopicPartition, OffsetAndMetadata> await(Map<TopicPartition, OffsetAndMetadata> answer) {
        if (answer.isEmpty()) {
            return Map.of();
        }
        long limitNanos = WAIT_PER_POLL.toNanos() - waitedNanos;
        Future<Map<TopicPartition, OffsetAndMetadata>> lookup = unclaimed.remove(answer);
        if (lookup == null) {
            cancel(answer.keySet());
            lookup = background.submit(() -> findRewound.apply(answer));
        } else {
            limitNanos = Math.min(limitNanos, REPEATED_WAIT.toNanos());
        }
        long startNanos = System.nanoTime();
        try {
            return lookup.get(limitNanos, TimeUnit.NANOSECONDS);
        } catch (java.util.concurrent.TimeoutException e) {
            unclaimed.put(answer, lookup);
            throw new TimeoutException("the router is still comparing its offsets with their backup", e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            String message = "the router cannot compare its offsets with their backup";
            throw e.getCause() instanceof RetriableException
                    ? new TimeoutException(message, e.getCause())
                    : new KafkaException(message, e.getCause());
        } finally {
            waitedNanos += System.nanoTime() - startNanos;
        }
    }

    void onPoll() {
        waitedNanos = 0;
    }

    /** Drops the lookups of these partitions, and ends the one that is running. */
    void cancel(Collection<TopicPartition> partitions) {
        unclaimed.entrySet().removeIf(each -> {
            boolean isOutdated = !Collections.disjoint(each.getKey().keySet(), partitions);
            if (isOutdated) {
                each.getValue().cancel(true);
            }
            return isOutdated;
        });
    }
}
