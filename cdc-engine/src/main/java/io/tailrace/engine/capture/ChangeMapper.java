package io.tailrace.engine.capture;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.capture.Captured.What;
import io.tailrace.engine.log.Change;
import io.tailrace.engine.log.Columns;
import io.tailrace.engine.log.LogPoint;
import io.tailrace.engine.source.Source;
import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Classifies decoded WAL changes and maps rows and messages to raw Kafka records. Payloads are never parsed. Not
 * thread-safe: each Debezium run has its own mapper.
 */
public final class ChangeMapper {

    /** Prefix of the control messages that the SQL functions write. */
    public static final String CONTROL_PREFIX = "tailrace.control";

    /** Prefix of the WAL messages that carry events. */
    public static final String OUTBOX_PREFIX = "tailrace.outbox";

    /** Bounds the mapper cache, which grows whenever a table is altered. */
    private static final int MOST_SHAPES = 64;

    private final CaptureSettings settings;
    private final ControlMapper controls;
    private final MessageMapper messages;
    private final Surprises surprises;
    private final Pattern heartbeat;
    /** The mapper for each column list; empty for a table that is not captured. */
    private final Map<Columns, Optional<RowMapper>> rows = new IdentityHashMap<>();

    // Commit time and transaction id are formatted once per transaction.
    private final InstantText instants = new InstantText();
    private long timeMicros = Long.MIN_VALUE;
    private Bytes time = Bytes.utf8("");
    private long xidNumber = Long.MIN_VALUE;
    private Bytes xid = Bytes.utf8("");

    public ChangeMapper(CaptureSettings settings) {
        this.settings = Objects.requireNonNull(settings);
        this.surprises = new Surprises(settings.slot(), settings.mode());
        this.controls = new ControlMapper(settings, surprises);
        this.messages = new MessageMapper(settings);
        // A heartbeat of release 0.1.0 has only the slot.
        this.heartbeat = Pattern.compile(Pattern.quote(settings.slot()) + "(?: ([0-9]{1,18}))?");
    }

    /** Maps a change. Never throws because of a row's content. */
    public Captured map(Change change) {
        if (change.isCommit()) {
            return new Captured(change.at(), What.COMMIT, Optional.empty());
        }
        return change.columns() == null ? message(change) : row(change, change.columns());
    }

    private Captured row(Change change, Columns columns) {
        LogPoint at = change.at();
        Optional<RowMapper> known = rows.get(columns);
        if (known == null) {
            if (rows.size() >= MOST_SHAPES) {
                rows.clear();
            }
            known = RowMapper.of(settings, columns);
            rows.put(columns, known);
        }
        if (known.isEmpty()) {
            return new Captured(at, What.OTHER, Optional.empty());
        }
        RowMapper mapper = known.get();
        if (mapper.kind() == Kind.EVENT) {
            surprises.event(OutboxMode.TABLE);
        }
        return new Captured(at, What.ROW, Optional.of(mapper.map(change.values(), new Problem(), ceTime(at), xid(at))));
    }

    private Captured message(Change message) {
        LogPoint at = message.at();
        String prefix = message.prefix();
        if (prefix == null || !(message.values()[0] instanceof byte[] bytes)) {
            return new Captured(at, What.OTHER, Optional.empty());
        }
        // A non-transactional message is delivered even if its writer rolled back, so it is ignored.
        if (at.txId() == 0) {
            if (prefix.equals(OUTBOX_PREFIX)) {
                surprises.looseMessage();
            }
            return new Captured(at, What.OTHER, Optional.empty());
        }
        return switch (prefix) {
            case OUTBOX_PREFIX -> event(at, bytes);
            case CONTROL_PREFIX -> {
                Optional<RawRecord> record = controls.map(bytes, ceTime(at), xid(at));
                yield new Captured(at, record.isPresent() ? What.CONTROL : What.OTHER, record);
            }
            case Source.HEARTBEAT_PREFIX -> heartbeat(at, bytes);
            default -> new Captured(at, What.OTHER, Optional.empty());
        };
    }

    private Captured heartbeat(LogPoint at, byte[] content) {
        Matcher parts = heartbeat.matcher(new String(content, StandardCharsets.UTF_8));
        if (!parts.matches()) {
            return new Captured(at, What.OTHER, Optional.empty());
        }
        OptionalLong oldest =
                parts.group(1) == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(parts.group(1)));
        return new Captured(at, What.HEARTBEAT, Optional.empty(), oldest);
    }

    private Captured event(LogPoint at, byte[] content) {
        Optional<RawRecord> record = messages.map(content, at, ceTime(at), xid(at));
        if (record.isEmpty()) {
            return new Captured(at, What.OTHER, record);
        }
        surprises.event(OutboxMode.MESSAGE);
        return new Captured(at, What.ROW, record);
    }

    private Bytes ceTime(LogPoint at) {
        if (at.commitMicros() != timeMicros) {
            timeMicros = at.commitMicros();
            time = Bytes.utf8(instants.of(timeMicros));
        }
        return time;
    }

    private Bytes xid(LogPoint at) {
        if (at.txId() != xidNumber) {
            xidNumber = at.txId();
            xid = Bytes.utf8(Long.toString(xidNumber));
        }
        return xid;
    }
}
