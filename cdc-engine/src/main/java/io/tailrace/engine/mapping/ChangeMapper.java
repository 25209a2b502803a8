package io.tailrace.engine.mapping;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.debezium.ColumnLayout;
import io.tailrace.engine.debezium.WalChange;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.mapping.MappedChange.ChangeType;
import io.tailrace.engine.source.MessageKeys;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.kafka.topic.KeyPartitions;
import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Classifies decoded WAL changes and maps rows and messages to raw Kafka records. Only moved rows are parsed. Not
 * thread-safe: each Debezium run has its own mapper.
 */
public final class ChangeMapper {

    /** Prefix of the control messages that the SQL functions write. */
    public static final String CONTROL_PREFIX = "tailrace.control";

    /** Prefix of the WAL messages that carry events. */
    public static final String OUTBOX_PREFIX = "tailrace.outbox";

    /** Bounds the mapper cache, which grows whenever a table is altered. */
    private static final int MAX_CACHED_MAPPERS = 64;

    private final CaptureSettings settings;
    private final ControlMapper controlMapper;
    private final MessageMapper messageMapper;
    private final MovedRowMapper movedRowMapper;
    private final CaptureWarnings warnings;
    private final MessageSignatures signatures;
    private final SecretLabeler secrets;
    private final TakerLabeler takers;
    private final Pattern heartbeat;
    /** The mapper for each column list; empty for a table that is not captured. */
    private final IdentityHashMap<ColumnLayout, Optional<TableRowMapper>> rowMappers = new IdentityHashMap<>();

    private List<Bytes> markKeys = List.of();

    // Commit time and transaction id are formatted once per transaction.
    private final InstantFormatter instantFormatter = new InstantFormatter();
    private long timeMicros = Long.MIN_VALUE;
    private Bytes time = Bytes.utf8("");
    private long xidNumber = Long.MIN_VALUE;
    private Bytes xid = Bytes.utf8("");

    /** Creates a mapper for a database without moved tables and secrets. */
    public ChangeMapper(CaptureSettings settings) {
        this(settings, _ -> Optional.empty(), new SecretLabeler(RedactConfig.NONE, List.of()));
    }

    /** Creates a mapper for changes that the engine makes itself, whose messages have no signature. */
    public ChangeMapper(CaptureSettings settings, MovedTables movedTables, SecretLabeler secrets) {
        this(
                settings,
                movedTables,
                secrets,
                new TakerLabeler(Map.of()),
                new MessageSignatures(MessageKeys.NONE, () -> {}));
    }

    public ChangeMapper(
            CaptureSettings settings,
            MovedTables movedTables,
            SecretLabeler secrets,
            TakerLabeler takers,
            MessageSignatures signatures) {
        this.secrets = secrets;
        this.takers = takers;
        this.signatures = signatures;
        this.movedRowMapper = new MovedRowMapper(settings, movedTables);
        this.settings = Objects.requireNonNull(settings);
        this.warnings = new CaptureWarnings(settings.slot(), settings.mode());
        this.controlMapper = new ControlMapper(settings, warnings, signatures);
        this.messageMapper = new MessageMapper(settings, warnings, signatures);
        // The oldest heartbeats, which a slot may still hold, have only its name.
        this.heartbeat =
                Pattern.compile("(" + Pattern.quote(settings.slot()) + "(?: ([0-9]{1,18}))?)(?: ([0-9a-f]{64}))?");
    }

    /** Maps a change. Never throws because of a row's content. */
    public MappedChange map(WalChange change) {
        if (change.isCommit()) {
            return new MappedChange(change.location(), ChangeType.COMMIT, Optional.empty());
        }
        return change.columns() == null ? mapMessage(change) : mapRow(change, change.columns());
    }

    private CapturedRecord labelled(CapturedRecord record) {
        boolean isCommand = record.topic().equals(settings.rawCommands())
                && !record.headers().has(HeaderName.SUBSCRIPTION);
        CapturedRecord marked = secrets.mark(record, isCommand, settings.limit());
        return record.headers().kind().filter(RecordKind.EVENT::equals).isPresent()
                ? takers.mark(marked, settings.limit())
                : marked;
    }

    /** Returns a mark for each partition, which says that all transactions before the given one have been read. */
    public List<CapturedRecord> marks(WalLocation readUpTo, int partitions) {
        Headers headers = Mark.headers(
                settings.ceSource(), settings.epoch(), ceTime(readUpTo).utf8());
        if (markKeys.size() != partitions) {
            markKeys = IntStream.range(0, partitions)
                    .mapToObj(partition -> Bytes.of(KeyPartitions.keyFor("mark-", partition, partitions)))
                    .toList();
        }
        return markKeys.stream()
                .map(key -> new CapturedRecord(settings.rawCommands(), key, null, headers))
                .toList();
    }

    private MappedChange mapRow(WalChange change, ColumnLayout columns) {
        WalLocation location = change.location();
        Optional<TableRowMapper> cached = rowMappers.get(columns);
        if (cached == null) {
            if (rowMappers.size() >= MAX_CACHED_MAPPERS) {
                rowMappers.clear();
            }
            cached = TableRowMapper.of(settings, columns);
            rowMappers.put(columns, cached);
        }
        if (cached.isEmpty()) {
            return new MappedChange(location, ChangeType.OTHER, Optional.empty());
        }
        TableRowMapper mapper = cached.get();
        if (mapper.kind() == RecordKind.EVENT) {
            warnings.checkMode(OutboxMode.TABLE);
        }
        return new MappedChange(
                location,
                ChangeType.ROW,
                Optional.of(labelled(
                        mapper.isMovedRow(change.values())
                                ? movedRowMapper.map(mapper, change.values(), ceTime(location), xid(location))
                                : mapper.map(change.values(), new RowValidation(), ceTime(location), xid(location)))));
    }

    private MappedChange mapMessage(WalChange message) {
        WalLocation location = message.location();
        String prefix = message.prefix();
        if (prefix == null || !(message.values()[0] instanceof byte[] bytes)) {
            return new MappedChange(location, ChangeType.OTHER, Optional.empty());
        }
        // A non-transactional message is delivered even if its writer rolled back, so it is ignored.
        if (location.txId() == 0) {
            if (prefix.equals(OUTBOX_PREFIX)) {
                warnings.warnNonTransactional();
            }
            return new MappedChange(location, ChangeType.OTHER, Optional.empty());
        }
        return switch (prefix) {
            case OUTBOX_PREFIX -> mapEvent(location, bytes);
            case CONTROL_PREFIX -> {
                Optional<CapturedRecord> record = controlMapper
                        .map(bytes, location, ceTime(location), xid(location))
                        .map(this::labelled);
                yield new MappedChange(location, record.isPresent() ? ChangeType.CONTROL : ChangeType.OTHER, record);
            }
            case SecretLabeler.PREFIX, TakerLabeler.PREFIX -> {
                DeclarationMessage.read(bytes, settings.tables().schema())
                        .filter(_ -> signatures.admits(prefix, bytes, location))
                        .ifPresent(prefix.equals(SecretLabeler.PREFIX) ? secrets::follow : takers::follow);
                yield new MappedChange(location, ChangeType.OTHER, Optional.empty());
            }
            case MessageSignatures.PREFIX -> {
                signatures.expect(bytes);
                yield new MappedChange(location, ChangeType.OTHER, Optional.empty());
            }
            case SourceDatabase.HEARTBEAT_PREFIX -> mapHeartbeat(location, bytes);
            default -> new MappedChange(location, ChangeType.OTHER, Optional.empty());
        };
    }

    private MappedChange mapHeartbeat(WalLocation location, byte[] content) {
        Matcher matcher = heartbeat.matcher(new String(content, StandardCharsets.UTF_8));
        if (!matcher.matches()
                || !signatures.admitsHeartbeat(
                        matcher.group(1), Objects.requireNonNullElse(matcher.group(3), ""), location)) {
            return new MappedChange(location, ChangeType.OTHER, Optional.empty());
        }
        OptionalLong oldest =
                matcher.group(2) == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(matcher.group(2)));
        return new MappedChange(location, ChangeType.HEARTBEAT, Optional.empty(), oldest);
    }

    private MappedChange mapEvent(WalLocation location, byte[] content) {
        Optional<CapturedRecord> record = messageMapper
                .map(content, location, ceTime(location), xid(location))
                .map(this::labelled);
        return new MappedChange(location, record.isPresent() ? ChangeType.ROW : ChangeType.OTHER, record);
    }

    private Bytes ceTime(WalLocation location) {
        if (location.commitMicros() != timeMicros) {
            timeMicros = location.commitMicros();
            time = Bytes.utf8(instantFormatter.format(timeMicros));
        }
        return time;
    }

    private Bytes xid(WalLocation location) {
        if (location.txId() != xidNumber) {
            xidNumber = location.txId();
            xid = Bytes.utf8(Long.toString(xidNumber));
        }
        return xid;
    }
}
