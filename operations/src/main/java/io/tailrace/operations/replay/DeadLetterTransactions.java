package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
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
public final class DeadLetterTransactions {

    /** Small enough to commit well within the transaction timeout. */
    public static final int BATCH_ROWS = 500;

    /** Keeps a batch within the producer's buffer. */
    private static final long BATCH_BYTES = 8L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterTransactions.class);

    private static final int MAX_ATTEMPTS = 3;

    private final TailraceConfig config;
    private final String channel;
    private final OperatorRequest request;
    private final int batchRows;
    private final ToLongFunction<DeadLetter> payloadBytes;
    private final List<LetterResult> done = new ArrayList<>();
    private int remaining;

    /** The letter ids that the first read selected. */
    private @Nullable Set<String> selectedIds;

    /** For steps that write no payloads. */
    DeadLetterTransactions(TailraceConfig config, String channel, OperatorRequest request) {
        this(config, channel, request, BATCH_ROWS, _ -> 0);
    }

    DeadLetterTransactions(
            TailraceConfig config,
            String channel,
            OperatorRequest request,
            int batchRows,
            ToLongFunction<DeadLetter> payloadBytes) {
        this.config = config;
        this.channel = channel;
        this.request = request;
        this.batchRows = batchRows;
        this.payloadBytes = payloadBytes;
    }

    /** The outcome for one dead letter, and the records to write for it. */
    record PlannedWrite(LetterResult row, List<ProducerRecord<byte[], byte[]>> records) {

        PlannedWrite(LetterResult unchanged) {
            this(unchanged, List.of());
        }
    }

    /**
     * Plans and commits all batches. Retries if the broker aborts a valid transaction, unless another operator has
     * taken over.
     *
     * @param letterReader reads the selected dead letters; called after other operators are fenced
     * @param plan returns a step for each dead letter of a batch
     */
    ActionReport run(Supplier<List<DeadLetter>> letterReader, Function<List<DeadLetter>, List<PlannedWrite>> plan) {
        for (int attempt = 1; ; attempt++) {
            Admin admin = KafkaClients.admin(config.kafka());
            try {
                Completion completion = tryOnce(
                        new OperatorSession(admin, config.namespace().replayTransactionalId(channel)),
                        letterReader,
                        plan);
                return new ActionReport(request, done, remaining, completion);
            } catch (KafkaException | OperationFailedException error) {
                if (attempt == MAX_ATTEMPTS || !isSpuriousAbort(error)) {
                    return ActionReport.failed(request, done, remaining, error);
                }
                LOG.warn(
                        "Kafka rejected a batch of dead letters of {}; retrying: rows done so far={}",
                        channel,
                        done.size(),
                        error);
            } finally {
                admin.close(Duration.ZERO);
            }
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
    private Completion tryOnce(
            OperatorSession session,
            Supplier<List<DeadLetter>> letterReader,
            Function<List<DeadLetter>, List<PlannedWrite>> plan) {
        KafkaProducer<byte[], byte[]> producer = DeadLetterLog.createProducer(config, channel);
        try {
            producer.initTransactions();
            session.start();
            List<DeadLetter> letters = unfinished(letterReader.get());
            remaining = letters.size();
            WriteBudget budget = new WriteBudget(System::nanoTime);
            while (remaining > 0) {
                List<DeadLetter> batch =
                        firstBatch(letters.subList(letters.size() - remaining, letters.size()), budget);
                List<PlannedWrite> steps = plan.apply(batch);
                producer.beginTransaction();
                steps.forEach(step -> step.records().forEach(budget::add));
                steps.forEach(step -> step.records().forEach(producer::send));
                producer.commitTransaction();
                budget.onAcknowledged();
                session.recordCommit();
                steps.forEach(step -> done.add(step.row()));
                remaining -= batch.size();
            }
            return Completion.COMPLETE;
        } catch (KafkaException error) {
            if (isFenced(error) || (!FailureKinds.hasCause(error, RetriableException.class) && session.isTakenOver())) {
                return Completion.FENCED;
            }
            throw error;
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    /** Limits a retry to the rest of the first selection, so that it neither exceeds a limit nor reports a letter twice. */
    private List<DeadLetter> unfinished(List<DeadLetter> letters) {
        if (selectedIds == null) {
            selectedIds = letters.stream().map(DeadLetter::letterId).collect(Collectors.toSet());
            return letters;
        }
        Set<String> ids = new HashSet<>(selectedIds);
        done.forEach(row -> ids.remove(row.letter().letterId()));
        return letters.stream()
                .filter(letter -> ids.contains(letter.letterId()))
                .toList();
    }

    private List<DeadLetter> firstBatch(List<DeadLetter> letters, WriteBudget budget) {
        long maxBytes = Math.min(BATCH_BYTES, budget.remainingBytes());
        int rows = 0;
        long bytes = 0;
        for (DeadLetter letter : letters) {
            bytes += payloadBytes.applyAsLong(letter) + letter.headers().sizeInBytes();
            if (rows == batchRows || (rows > 0 && bytes > maxBytes)) {
                break;
            }
            rows++;
        }
        return letters.subList(0, rows);
    }

    public static boolean isFenced(RuntimeException error) {
        return FailureKinds.hasCause(error, ProducerFencedException.class)
                || FailureKinds.hasCause(error, InvalidProducerEpochException.class);
    }

    /** Whether the broker rejected a valid transaction, as happens under load on new partitions. A retry can succeed. */
    private static boolean isSpuriousAbort(RuntimeException error) {
        return FailureKinds.hasCause(error, InvalidTxnStateException.class)
                || FailureKinds.hasCause(error, OutOfOrderSequenceException.class);
    }
}
