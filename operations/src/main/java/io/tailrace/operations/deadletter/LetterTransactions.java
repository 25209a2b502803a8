package io.tailrace.operations.deadletter;

import io.tailrace.broker.Clients;
import io.tailrace.broker.Failures;
import io.tailrace.broker.LetterLog;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.deadletter.Replay.Ending;
import io.tailrace.operations.deadletter.Replay.Order;
import io.tailrace.operations.deadletter.Replay.Report;
import io.tailrace.operations.deadletter.Replay.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes a dead letter topic in one transaction for each batch, one operator at a time. All operators share a transactional id, and
 * letters are read only after {@code initTransactions()}, when no earlier operator can commit any more. Single use.
 *
 * <ul>
 *   <li>Killed before a commit: the batch is aborted, and the next run finds its letters.
 *   <li>Killed after a commit: the letters have tombstones, and the next run does not see them.
 *   <li>Two operators: the second fences the first, whose open batch is aborted.
 * </ul>
 */
final class LetterTransactions {

    /** Small enough to commit well within the transaction timeout. */
    static final int BATCH_ROWS = 500;

    /** Keeps a batch within the producer's buffer. */
    private static final long BATCH_BYTES = 8L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(LetterTransactions.class);

    private static final int MOST_TRIES = 3;

    private final TailraceConfig config;
    private final String x;
    private final Order order;
    private final int batchRows;
    private final ToLongFunction<DeadLetter> payloadBytes;
    private final List<Row> done = new ArrayList<>();
    private int remaining;

    /** For steps that write no payloads. */
    LetterTransactions(TailraceConfig config, String x, Order order) {
        this(config, x, order, BATCH_ROWS, letter -> 0);
    }

    LetterTransactions(
            TailraceConfig config, String x, Order order, int batchRows, ToLongFunction<DeadLetter> payloadBytes) {
        this.config = config;
        this.x = x;
        this.order = order;
        this.batchRows = batchRows;
        this.payloadBytes = payloadBytes;
    }

    /** The outcome for one dead letter, and the records to write for it. */
    record Step(Row row, List<ProducerRecord<byte[], byte[]>> records) {

        Step(Row unchanged) {
            this(unchanged, List.of());
        }
    }

    /**
     * Plans and commits all batches. Retries if the broker aborts a valid transaction, unless another operator has
     * taken over.
     *
     * @param live reads the selected dead letters; called after other operators are fenced
     * @param plan returns a step for each dead letter of a batch
     */
    Report run(Supplier<List<DeadLetter>> live, Function<List<DeadLetter>, List<Step>> plan) {
        for (int attempt = 1; ; attempt++) {
            Admin admin = Clients.admin(config.kafka());
            try {
                Ending ending = tryOnce(new Tenure(admin, config.namespace().replayTransactionalId(x)), live, plan);
                return new Report(order, done, remaining, ending);
            } catch (KafkaException | OperationFailed failed) {
                if (attempt == MOST_TRIES || !isTorn(failed)) {
                    return Report.failed(order, done, remaining, failed);
                }
                LOG.warn(
                        "Kafka rejected a batch of dead letters of {}; retrying: rows done so far={}",
                        x,
                        done.size(),
                        failed);
            } finally {
                admin.close(Duration.ZERO);
            }
        }
    }

    private Ending tryOnce(
            Tenure tenure, Supplier<List<DeadLetter>> live, Function<List<DeadLetter>, List<Step>> plan) {
        KafkaProducer<byte[], byte[]> producer = LetterLog.writer(config, x);
        try {
            producer.initTransactions();
            tenure.begins();
            List<DeadLetter> letters = live.get();
            remaining = letters.size();
            while (remaining > 0) {
                List<DeadLetter> batch = firstBatch(letters.subList(letters.size() - remaining, letters.size()));
                List<Step> steps = plan.apply(batch);
                producer.beginTransaction();
                steps.forEach(step -> step.records().forEach(producer::send)); // A failed send fails the commit.
                producer.commitTransaction();
                tenure.committed();
                steps.forEach(step -> done.add(step.row()));
                remaining -= batch.size();
            }
            return Ending.COMPLETE;
        } catch (KafkaException failed) {
            if (isFenced(failed) || (!isCausedBy(failed, RetriableException.class) && tenure.isOver())) {
                return Ending.FENCED;
            }
            throw failed;
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private List<DeadLetter> firstBatch(List<DeadLetter> letters) {
        int rows = 0;
        long bytes = 0;
        for (DeadLetter letter : letters) {
            bytes += payloadBytes.applyAsLong(letter) + letter.headers().sizeInBytes();
            if (rows == batchRows || (rows > 0 && bytes > BATCH_BYTES)) {
                break;
            }
            rows++;
        }
        return letters.subList(0, rows);
    }

    private static boolean isFenced(KafkaException failed) {
        return isCausedBy(failed, ProducerFencedException.class)
                || isCausedBy(failed, InvalidProducerEpochException.class);
    }

    /** Whether the broker rejected a valid transaction, as happens under load on new partitions. A retry can succeed. */
    private static boolean isTorn(RuntimeException failed) {
        return isCausedBy(failed, InvalidTxnStateException.class)
                || isCausedBy(failed, OutOfOrderSequenceException.class);
    }

    private static boolean isCausedBy(Throwable failed, Class<? extends KafkaException> type) {
        return Failures.causes(failed).anyMatch(type::isInstance);
    }
}
