package io.tailrace.engine.publish;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.read.NewestPosition;
import io.tailrace.postgres.CopyCheck;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.format.PositionJson;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses to take the position from the running engine of another database. The lease cannot prevent that, because a
 * copy has a lease of its own. Call it before the producer is fenced, and only while no engine of this database can run.
 * Stateless.
 */
public record RivalEngineCheck(TailraceConfig config) {

    private static final Logger LOG = LoggerFactory.getLogger(RivalEngineCheck.class);

    /** Rare heartbeats must not prolong a failover. The engine still checks the WAL afterwards. */
    private static final Duration LONGEST_SILENCE_AT_START = Duration.ofSeconds(15);

    /** A running engine writes its position with each heartbeat. */
    private static final int SILENT_HEARTBEATS = 3;

    private static final int LOOKS = 10;

    /** For an engine. It does not wait after a restart of the server, and counts the time that a failover has taken. */
    public void beforeStart() throws SQLException {
        Optional<NewestPosition> last = read();
        if (last.isPresent()) {
            CopyCheck database = readDatabase();
            if (database.doubt(last.map(NewestPosition::json)).isPresent()) {
                long ageMs = Math.max(0, database.nowMs() - last.get().timestampMs());
                Duration silence = Collections.min(List.of(silence(), LONGEST_SILENCE_AT_START));
                awaitSilence(last, silence, ageMs, database.nowMs());
            }
        }
    }

    /** For a step that replaces the position. No later check would stop it, so it takes neither shortcut. */
    public void beforeReplacing() throws SQLException {
        Optional<NewestPosition> last = read();
        if (last.isPresent()) {
            CopyCheck database = readDatabase();
            if (database.doubt(last.map(NewestPosition::json)).isPresent()
                    || database.isOfOtherServerRun(last.get().json())) {
                awaitSilence(last, silence(), 0, database.nowMs());
            }
        }
    }

    /** Whether Kafka has a position for the slot, in any namespace, that no engine writes any more. */
    public boolean isAbandoned(Topics topics, String slot) {
        Optional<NewestPosition> first = NewestPosition.read(config.kafka(), topics, slot);
        Deadline silent = Deadline.after(silence());
        boolean unchanged = first.isPresent();
        for (boolean done = false; unchanged && !done; ) {
            pause(silence());
            done = silent.isExpired();
            unchanged = first.equals(NewestPosition.read(config.kafka(), topics, slot));
        }
        return unchanged;
    }

    /** The engine of a primary that has just died may still publish what it had read. It has no new commits, and soon ends. */
    private void awaitSilence(Optional<NewestPosition> first, Duration silence, long ageMs, long beginMs) {
        LOG.info(
                "The position may come from another database; waiting until it has been unchanged for {} s: slot={}",
                silence.toSeconds(),
                config.slot());
        Deadline drained = Deadline.after(silence);
        Deadline silent = Deadline.after(silence.minusMillis(ageMs));
        Optional<NewestPosition> seen = first;
        for (boolean done = silent.isExpired(); !done; ) {
            pause(silence);
            done = silent.isExpired();
            Optional<NewestPosition> now = read();
            if (now.isPresent() && !now.equals(seen)) {
                if (drained.isExpired()
                        || PositionJson.findReadUpToMs(now.get().json()).orElse(0) > beginMs) {
                    throw refusal();
                }
                seen = now;
                silent = Deadline.after(silence);
                done = false;
            }
        }
    }

    private static void pause(Duration silence) {
        if (!new StopSignal().sleep(silence.dividedBy(LOOKS))) {
            throw new InterruptException("interrupted while watching the position");
        }
    }

    private StartRefused refusal() {
        return new StartRefused(
                ("The engine of another database is running in namespace '%s': it keeps writing the position of slot %s."
                                + " %s. Only if this database replaces the other one, shut that down first")
                        .formatted(config.namespace(), config.slot(), StartRefused.COPY_ADVICE));
    }

    private Duration silence() {
        return config.engine().heartbeatInterval().multipliedBy(SILENT_HEARTBEATS);
    }

    private Optional<NewestPosition> read() {
        return NewestPosition.read(config, config.slot());
    }

    private CopyCheck readDatabase() throws SQLException {
        try (Connection connection =
                Sessions.of(config.source(), SessionPurpose.ENGINE).open()) {
            return CopyCheck.read(connection, config);
        }
    }
}
