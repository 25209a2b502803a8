package io.tailrace.kafka.topic;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * One watcher's access to the process's view of the topics. Whichever watcher is due first describes the topics of all,
 * and the others use its answer, so that the cost does not grow with their number or with other services' topics.
 *
 * <p>A watcher calls {@link #look}, and then pauses for {@link #untilNextLook}. That pause counts from the answer, not
 * from its use, so a change is noticed within the interval, as if the watcher had asked alone. For one thread at a
 * time; any thread may close it.
 */
public final class TopicView implements AutoCloseable {

    /** A slower answer counts as an outage. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Shared<SharedKafka> clients;
    private final Answers answers;
    private final KafkaConfig kafka;
    private final Duration interval;
    private @Nullable Answer seen;

    /** The outcome of one look at the topics of all watchers. */
    private record Answer(
            Set<String> topics,
            TopicSnapshot snapshot,
            @Nullable KafkaException failure,
            long nanos) {}

    /** What the watchers of a process share. */
    private static final class Answers implements SharedKafka.Attachment {

        private final Map<TopicView, Set<String>> watched = new ConcurrentHashMap<>();
        private final Lock looking = new ReentrantLock();
        private final Lock listing = new ReentrantLock();

        // Guarded by looking.
        private @Nullable Answer latest;

        // Guarded by listing.
        private @Nullable Set<String> names;
        private long listedNanos;
    }

    /** Opens no connection yet. */
    public TopicView(KafkaConfig kafka, Duration interval) {
        this.clients = SharedKafka.hold(kafka);
        this.answers = clients.get().attachment(Answers.class, "", Answers::new);
        this.kafka = kafka;
        this.interval = interval;
        answers.watched.put(this, Set.of());
    }

    /**
     * Describes the topics, and watches them from now on in place of the earlier ones. The first call always asks Kafka,
     * and so does one that comes before {@link #untilNextLook} has passed, for example after a topic was created.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    public TopicSnapshot look(Collection<String> topics) {
        Set<String> wanted = Set.copyOf(topics);
        answers.watched.replace(this, wanted);
        boolean isDue = seen != null && untilNextLook().isZero();
        Answer answer;
        lock(answers.looking);
        try {
            answer = answers.latest;
            // The answer that a due watcher has seen is older than its interval.
            if (answer == null || !isDue || !answer.topics().containsAll(wanted) || isOlder(answer.nanos(), interval)) {
                answer = ask(wanted, answer == null ? TopicSnapshot.EMPTY : answer.snapshot());
                answers.latest = answer;
            }
        } finally {
            answers.looking.unlock();
        }
        seen = answer;
        if (answer.failure() != null) {
            throw answer.failure();
        }
        return answer.snapshot().only(wanted);
    }

    /** Returns the pause before the next look, also after one that failed. */
    public Duration untilNextLook() {
        long left = seen == null ? 0 : interval.toNanos() - (System.nanoTime() - seen.nanos());
        return Duration.ofNanos(Math.max(0, left));
    }

    /**
     * Returns the names of all topics that this user may describe. The answer grows with other services' topics, so it is
     * shared too.
     *
     * @param maxAge zero to ask Kafka in any case
     */
    public Set<String> listAll(Duration maxAge) {
        long calledNanos = System.nanoTime();
        lock(answers.listing);
        try {
            if (answers.names == null || calledNanos - answers.listedNanos >= maxAge.toNanos()) {
                long startNanos = System.nanoTime();
                try (Admin admin = KafkaClients.admin(kafka)) {
                    answers.names =
                            Set.copyOf(AdminCalls.await(admin.listTopics().names()));
                }
                answers.listedNanos = startNanos;
            }
            return answers.names;
        } finally {
            answers.listing.unlock();
        }
    }

    private Answer ask(Set<String> wanted, TopicSnapshot before) {
        Set<String> all = new HashSet<>(wanted);
        answers.watched.values().forEach(all::addAll);
        try (Admin admin = KafkaClients.admin(ClientSettings.withCallTimeout(kafka, TIMEOUT))) {
            return new Answer(all, before.next(admin, all), null, System.nanoTime());
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            // Shared too, or the watchers would wait for their timeouts in turn.
            return new Answer(all, TopicSnapshot.EMPTY, e, System.nanoTime());
        }
    }

    private static boolean isOlder(long nanos, Duration age) {
        return System.nanoTime() - nanos >= age.toNanos();
    }

    private static void lock(Lock lock) {
        try {
            lock.lockInterruptibly();
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    @Override
    public void close() {
        answers.watched.remove(this);
        clients.close();
    }
}
