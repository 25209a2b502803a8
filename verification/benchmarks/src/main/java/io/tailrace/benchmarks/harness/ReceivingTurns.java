package io.tailrace.benchmarks.harness;

import static io.tailrace.benchmarks.contender.ResourceUsage.nowMicros;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.benchmarks.contender.ReceivedEvents;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The turns in which one contender handles another service's events, each with a handler that inserts a row. This class
 * plays the sender, so that no turn includes a sender's work. Not thread-safe.
 */
public final class ReceivingTurns {

    private static final int KEYS = 1_000;
    private static final int MIN_BACKLOG = 1_000;

    /** A backlog is sized to last about this long, so that its start weighs the same for fast and slow contenders. */
    private static final int BACKLOG_SECONDS = 4;

    private final BenchmarkEnvironment environment;
    private final RunningContender running;
    private final EffectTable effects;
    private final KafkaProducer<String, String> transactional;
    private final KafkaProducer<String, String> immediate;

    /** The last rate of each event name. */
    private final Map<String, Double> rates = new HashMap<>();

    /** The effect table has the numbers from this one to below {@link #written}. */
    private int first;

    private int written;
    private int turns;

    /** Returns when first events have been handled. */
    public ReceivingTurns(BenchmarkEnvironment environment, RunningContender running) throws SQLException {
        this.environment = environment;
        this.running = running;
        this.effects = new EffectTable(running.connection());
        this.transactional = producer(
                Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, "sender", ProducerConfig.BATCH_SIZE_CONFIG, 128 * 1024));
        this.immediate = producer(Map.of(ProducerConfig.LINGER_MS_CONFIG, 0));
        transactional.initTransactions();
        sendUncommitted(ReceivedEvents.NAME, 100);
        transactional.commitTransaction();
        awaitEffects();
        clearEffects();
    }

    /**
     * Times a backlog, from the commit of the Kafka transaction that holds it to its last effect. The contender can read
     * none of it before, so it need not restart and the sending is not timed.
     */
    public Turn backlog(String name, int maxRows) throws SQLException {
        int rows = Math.min(maxRows, Math.max(MIN_BACKLOG, (int) (rates.getOrDefault(name, 0.0) * BACKLOG_SECONDS)));
        sendUncommitted(name, rows);
        TurnMeter meter = environment.beginTurn(running);
        if (effects.countAll() > 0) {
            throw running.jvm.failure("handled an event outside its turn");
        }
        long startMicros = nowMicros();
        transactional.commitTransaction();
        awaitEffects();
        double seconds = (effects.lastMicros(first, written) - startMicros) / 1e6;
        Turn turn = meter.end(rows, Map.of(Figure.ROWS_PER_SECOND, rows / seconds, Figure.SECONDS, seconds));
        rates.put(name, rows / seconds);
        clearEffects();
        return turn;
    }

    /** Times single events from their sending to the start of their handler. Half a second of events goes first. */
    public Turn latency(int rowsPerSecond, int seconds) throws SQLException {
        int leadIn = rowsPerSecond / 2;
        int rows = leadIn + rowsPerSecond * seconds;
        List<ProducerRecord<String, String>> records = nextRecords(ReceivedEvents.NAME, rows);
        long[] sentMicros = new long[rows];
        TurnMeter meter = environment.beginTurn(running);
        long startNanos = System.nanoTime();
        for (int row = 0; row < rows; row++) {
            Wait.untilNanoTime(startNanos + row * 1_000_000_000L / rowsPerSecond);
            sentMicros[row] = nowMicros();
            // An event that cannot be sent fails the turn as a missing one.
            var _ = immediate.send(records.get(row));
        }
        awaitEffects();
        ArrivalTimes starts = new ArrivalTimes(rows);
        effects.loadStartTimes(starts, first, written);
        Turn turn = meter.end(
                rows,
                LatencySummary.of(row -> sentMicros[row], starts, leadIn, rows).figures());
        clearEffects();
        return turn;
    }

    private KafkaProducer<String, String> producer(Map<String, Object> own) {
        Map<String, Object> settings = new HashMap<>(own);
        settings.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, running.bootstrapServers);
        return environment.closeLater(new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer()));
    }

    private void sendUncommitted(String name, int rows) throws SQLException {
        List<ProducerRecord<String, String>> records = nextRecords(name, rows);
        transactional.beginTransaction();
        for (ProducerRecord<String, String> record : records) {
            // The commit throws if one has failed.
            var _ = transactional.send(record);
        }
        transactional.flush();
    }

    private List<ProducerRecord<String, String>> nextRecords(String name, int rows) throws SQLException {
        String query = "SELECT %s FROM generate_series(%d, %d) n ORDER BY n"
                .formatted(RowSql.PAYLOAD, written, written + rows - 1);
        List<ProducerRecord<String, String>> records = new ArrayList<>(rows);
        for (String payload : SqlRunner.list(running.connection(), query, row -> row.getString(1))) {
            records.add(record(name, written++, payload));
        }
        return records;
    }

    /** A record as Tailrace's router writes it. The ids rise with the time, as those of UUID version 7 do. */
    private static ProducerRecord<String, String> record(String name, int number, String payload) {
        Instant now = Instant.EPOCH.plus(nowMicros(), ChronoUnit.MICROS);
        String key = "order-" + number % KEYS;
        UUID id = new UUID((now.toEpochMilli() << 16) | 0x7000, Long.MIN_VALUE | number);
        ProducerRecord<String, String> record = new ProducerRecord<>(ReceivedEvents.TOPIC, key, payload);
        Map.of(
                        "ce_specversion",
                        "1.0",
                        "ce_id",
                        id.toString(),
                        "ce_type",
                        name,
                        "ce_source",
                        "shop/orders",
                        "ce_time",
                        now.toString(),
                        "ce_partitionkey",
                        key,
                        "content-type",
                        "application/json",
                        "tailrace-seq",
                        "0:" + number)
                .forEach((header, value) -> record.headers().add(header, value.getBytes(UTF_8)));
        return record;
    }

    /** Counting takes CPU time from the contender, so the cheap check of the sequence comes first. */
    private void awaitEffects() throws SQLException {
        running.await(written - first, effects::begun);
        running.await(written - first, () -> effects.count(first, written));
    }

    /** Checks the effects before it removes them, and then does autovacuum's work. */
    private void clearEffects() throws SQLException {
        long surplus = effects.countAll() - (written - first);
        int outOfOrder = effects.countOutOfOrder(first, written);
        if (surplus > 0 || outOfOrder > 0) {
            throw running.jvm.failure("ran %d rows twice and %d out of order".formatted(surplus, outOfOrder));
        }
        SqlRunner.execute(running.connection(), "TRUNCATE effect RESTART IDENTITY");
        first = written;
        String tables = running.contender.isTailrace() ? RowSql.outboxTable() + ", " + CommandSql.DELIVERIES : "inbox";
        SqlRunner.execute(running.connection(), CommandSql.vacuum(tables, ++turns));
    }
}
