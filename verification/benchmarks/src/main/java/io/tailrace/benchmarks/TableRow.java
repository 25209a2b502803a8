package io.tailrace.benchmarks;

import static io.tailrace.benchmarks.contender.Contender.LIMIT_READ_PRODUCE;
import static io.tailrace.benchmarks.contender.Contender.PEER_EVENTROUTER;

import io.tailrace.benchmarks.harness.InsertForm;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The rows of {@code run table}, in their order: what each compares, and its goal. */
enum TableRow {
    COMMANDS(TableLine.COMMANDS, "commands, a transaction each", "db-scheduler", Figure.ROWS_PER_SECOND, 1.0),
    SHARED(TableLine.SHARED, "commands, shared transactions", "db-scheduler", Figure.ROWS_PER_SECOND, 2.5),
    LATENCY_P50(TableLine.LATENCY, "commit to consumer, p50", "EventRouter", Figure.P50, 1.0),
    LATENCY_P99(TableLine.LATENCY, "commit to consumer, p99", "EventRouter", Figure.P99, 1.5),
    EVENT_SQL(TableLine.INSERT, "INSERT and commit of an event, SQL", "plain table", Figure.MICROS_PER_ROW, 1.2),
    EVENT_JAVA(TableLine.INSERT, "INSERT and commit of an event, Java", "plain table", Figure.MICROS_PER_ROW, 1.2),
    COMMAND_SQL(TableLine.INSERT, "INSERT and commit of a command, SQL", "db-scheduler", Figure.MICROS_PER_ROW, null),
    COMMAND_JAVA(TableLine.INSERT, "INSERT and commit of a command, Java", "db-scheduler", Figure.MICROS_PER_ROW, null),
    CAPTURE(TableLine.CAPTURE, "capture alone", "the limit", Figure.ROWS_PER_SECOND, 0.7),
    CAPTURE_TO_PEER(TableLine.CAPTURE, "capture alone", "EventRouter", Figure.ROWS_PER_SECOND, null),
    BACKLOG(TableLine.BACKLOG, "a backlog from the WAL to its destination", "EventRouter", Figure.ROWS_PER_SECOND, 2.5),
    VACUUM(TableLine.VACUUM, "commands while vacuum is held back", "db-scheduler", Figure.PERCENT_KEPT, 0.95);

    final TableLine line;
    final String work;
    final String peer;
    final Figure figure;

    /** The bound of the ratio; null if the row has no goal. */
    final @Nullable Double goal;

    TableRow(TableLine line, String work, String peer, Figure figure, @Nullable Double goal) {
        this.line = line;
        this.work = work;
        this.peer = peer;
        this.figure = figure;
        this.goal = goal;
    }

    /** The name in JSON. */
    String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    String peerSubject() {
        return switch (this) {
            case EVENT_SQL, EVENT_JAVA -> line.subject(InsertForm.PLAIN_OUTBOX.text());
            case COMMAND_SQL, COMMAND_JAVA -> line.subject(InsertForm.DB_SCHEDULER.text());
            case CAPTURE -> line.subject(LIMIT_READ_PRODUCE);
            case CAPTURE_TO_PEER -> TableLine.BACKLOG.subject(PEER_EVENTROUTER);
            case COMMANDS, SHARED, LATENCY_P50, LATENCY_P99, BACKLOG, VACUUM -> line.subject(line.contenders.get(0));
        };
    }

    String ownSubject() {
        return line == TableLine.INSERT
                ? line.subject(InsertForm.valueOf(name()).text())
                : line.subject(line.contenders.get(1));
    }

    boolean isHigherBetter() {
        return figure == Figure.ROWS_PER_SECOND || figure == Figure.PERCENT_KEPT;
    }

    /**
     * Divides Tailrace's figure by the peer's. With vacuum held back, the ratio is to Tailrace's own usual rate. It is
     * rounded to two digits against Tailrace, from the figures as they are printed.
     */
    double ratio(double ofPeer, double own) {
        double divisor = this == VACUUM ? 100 : ofPeer;
        return BigDecimal.valueOf(own)
                .divide(BigDecimal.valueOf(divisor), 2, isHigherBetter() ? RoundingMode.FLOOR : RoundingMode.CEILING)
                .doubleValue();
    }

    String text(double value) {
        String number = Figure.text(value, figure.digits);
        return switch (figure) {
            case ROWS_PER_SECOND -> number + "/s";
            case MICROS_PER_ROW -> number + " µs";
            case PERCENT_KEPT -> "keeps " + number + " %";
            default -> number + " ms";
        };
    }
}
