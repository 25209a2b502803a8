package io.tailrace.benchmarks.harness;

import static io.tailrace.benchmarks.contender.ResourceUsage.nowMicros;

import io.tailrace.benchmarks.contender.CommandWork;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The turns in which Tailrace's webhooks and a plain HTTP client post to one receiver. Not thread-safe. */
public final class WebhookTurns {

    private static final int KEYS = 1_000;
    private static final int PER_TRANSACTION = 100;
    private static final int MIN_BURST = 500;
    private static final int BURST_SECONDS = 3;
    private static final CommandMix MIX = CommandMix.ofKeys(KEYS);

    /** Who sends the requests. */
    public enum Sender {
        PLAIN_CLIENT,
        COMMANDS,
        SUBSCRIPTION
    }

    private record Kind(Sender sender, int delayMillis) {}

    private final BenchmarkEnvironment environment;
    private final EventLedger ledger = new EventLedger(KEYS);

    /** Has no threads. It keeps what the ledger throws on the receiver's. */
    private final BackgroundThreads failures = new BackgroundThreads();

    private final WebhookReceiver receiver;
    private final List<RunningContender> running;
    private final RunningContender tailrace;
    private final String payload;
    private final Map<Kind, Double> rates = new HashMap<>();
    private final Map<Sender, Integer> turns = new EnumMap<>(Sender.class);

    /** Starts the receiver and the senders, and returns when a first burst of each has arrived. */
    public WebhookTurns(BenchmarkEnvironment environment, List<Sender> senders) throws Exception {
        this.environment = environment;
        this.receiver = environment.closeLater(new WebhookReceiver(this::onArrival));
        List<Contender> contenders = new ArrayList<>(List.of(Contender.TAILRACE_WEBHOOKS));
        if (senders.contains(Sender.PLAIN_CLIENT)) {
            contenders.add(Contender.HTTP_CLIENT);
        }
        this.running = environment.start(contenders, 1, "--receiver-port=" + receiver.port());
        this.tailrace = running.get(0);
        this.payload = tailrace.sql
                .texts("SELECT " + RowSql.PAYLOAD + " FROM (SELECT 0 AS n) one")
                .getFirst();
        for (Sender sender : senders) {
            var _ = burst(sender, PER_TRANSACTION);
            settle(sender);
        }
    }

    private void onArrival(int number, long micros) {
        try {
            ledger.add(number, micros);
        } catch (IllegalStateException e) {
            failures.fail(e);
        }
    }

    /**
     * Times one burst, from its first insert to its last answer.
     *
     * @param delayMillis how long the receiver takes for each request
     */
    public Turn rate(Sender sender, int delayMillis) throws SQLException {
        Kind kind = new Kind(sender, delayMillis);
        int rows = Math.max(MIN_BURST, (int) (rates.getOrDefault(kind, 0.0) * BURST_SECONDS));
        receiver.setDelay(delayMillis);
        TurnMeter meter = environment.beginTurn(contender(sender));
        long startMicros = nowMicros();
        ArrivalTimes arrivals = burst(sender, rows);
        long lastMicros =
                IntStream.range(0, rows).mapToLong(arrivals::micros).max().orElseThrow();
        double seconds = (lastMicros - startMicros) / 1e6;
        Turn turn = meter.end(rows, Map.of(Figure.ROWS_PER_SECOND, rows / seconds, Figure.SECONDS, seconds));
        rates.put(kind, rows / seconds);
        settle(sender);
        return turn;
    }

    /** Returns when all requests have arrived. */
    private ArrivalTimes burst(Sender sender, int rows) throws SQLException {
        RunningContender contender = contender(sender);
        EventLedger.Batch batch = ledger.expect(rows, sender != Sender.PLAIN_CLIENT);
        int from = batch.first();
        int to = from + rows;
        switch (sender) {
            case PLAIN_CLIENT -> contender.jvm.send(ContenderProcess.POST + from + " " + to + " " + payload);
            case COMMANDS ->
                execute(CommandSql.fill(
                        contender.contender, from, to, PER_TRANSACTION, MIX.named(CommandWork.WEBHOOK_NAME)));
            case SUBSCRIPTION -> execute(CommandSql.fillEvents(from, to, PER_TRANSACTION, MIX));
        }
        contender.await(rows, () -> {
            failures.requireHealthy();
            return batch.arrivals().count();
        });
        return batch.arrivals();
    }

    /** Waits for the last results, and does autovacuum's work, as {@link CommandTurns} does. */
    private void settle(Sender sender) throws SQLException {
        if (sender != Sender.PLAIN_CLIENT) {
            String table = sender == Sender.COMMANDS ? CommandSql.COMMANDS : CommandSql.DELIVERIES;
            awaitResults(table);
            execute(CommandSql.vacuum(table, turns.merge(sender, 1, Integer::sum)));
        }
        failures.requireHealthy();
    }

    private void awaitResults(String table) throws SQLException {
        String isDone = "SELECT (NOT EXISTS (SELECT FROM %s WHERE status = 'PENDING'))::int".formatted(table);
        tailrace.await(
                1,
                () -> SqlRunner.list(tailrace.connection(), isDone, row -> row.getLong(1))
                        .getFirst());
    }

    private RunningContender contender(Sender sender) {
        return sender == Sender.PLAIN_CLIENT ? running.get(1) : tailrace;
    }

    private void execute(String statement) throws SQLException {
        SqlRunner.execute(tailrace.connection(), statement);
    }
}
