package io.tailrace.benchmarks;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.InsertTrial;
import java.util.List;
import java.util.Locale;

/** The lines of {@code run table} that can be measured alone. A line prints one or more {@link TableRow}s. */
enum TableLine {
    COMMANDS(Contender.PEER_DB_SCHEDULER, Contender.TAILRACE_COMMANDS),
    SHARED(Contender.PEER_DB_SCHEDULER, Contender.TAILRACE_COMMANDS_SHARED),
    LATENCY(Contender.PEER_EVENTROUTER, Contender.TAILRACE_WHOLE),
    INSERT(InsertTrial.CONTENDER),
    CAPTURE(Contender.LIMIT_READ_PRODUCE, Contender.TAILRACE_TABLE),
    BACKLOG(Contender.PEER_EVENTROUTER, Contender.TAILRACE_WHOLE),
    VACUUM(Contender.PEER_DB_SCHEDULER, Contender.TAILRACE_COMMANDS);

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    final List<Contender> contenders;

    TableLine(Contender... contenders) {
        this.contenders = List.of(contenders);
    }

    /** The name under which this line's measurements of a contender are kept and printed. */
    String subject(Contender contender) {
        return subject(contender.text());
    }

    /** The two lines of commands share db-scheduler's runs. */
    String subject(String contender) {
        return (this == SHARED ? COMMANDS : this) + ": " + contender;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
