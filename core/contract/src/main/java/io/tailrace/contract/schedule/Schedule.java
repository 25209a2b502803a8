package io.tailrace.contract.schedule;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.redact.JsonSyntax;
import io.tailrace.contract.timing.Timing;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a recurring command. Immutable: each setter returns a copy. An invalid value causes an {@link
 * IllegalArgumentException} with the cause and the fix.
 */
public final class Schedule {

    /** What happens to instants that have passed without a command, for example while no executor ran. */
    public enum Missed {
        /** The latest one runs. */
        ONCE,
        /** Each one runs, oldest first. */
        ALL,
        /** The latest one runs only if it is at most a minute late. */
        SKIP
    }

    /** What happens to an instant while an earlier command of the schedule is pending, which includes its retries. */
    public enum Overlap {
        /** It waits for that command, and {@link Missed} then applies. */
        WAIT,
        /** It is dropped. */
        SKIP,
        /** It runs, unless 100 are pending. Then it waits. */
        ALLOW
    }

    private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9_-]{0,99}");

    /** Executors read the whole definition each second while it is due. */
    private static final int MAX_PAYLOAD_LENGTH = 65_536;

    /** What every schedule has, and no setter changes. */
    private record Required(String name, String command, Timing timing) {}

    private final Required required;
    private final @Nullable String key;
    private final @Nullable String json;
    private final @Nullable String tenantId;
    private final @Nullable String source;
    private final Missed missed;
    private final Overlap overlap;

    private Schedule(
            Required required,
            @Nullable String key,
            @Nullable String json,
            @Nullable String tenantId,
            @Nullable String source,
            Missed missed,
            Overlap overlap) {
        if (missed == Missed.ALL && overlap == Overlap.SKIP) {
            throw new IllegalArgumentException("missed all contradicts overlap skip; set overlap to wait or allow");
        }
        this.required = required;
        this.key = key;
        this.json = json;
        this.tenantId = tenantId;
        this.source = source;
        this.missed = missed;
        this.overlap = overlap;
    }

    /** Returns a schedule whose cron expression is read in UTC. */
    public static Schedule cron(String name, String command, String cron) {
        return cron(name, command, cron, ZoneId.of("UTC"));
    }

    /** Returns a schedule with an expression of crontab, Spring or Quartz. */
    public static Schedule cron(String name, String command, String cron, ZoneId zone) {
        return of(name, command, Timing.cron(cron, zone));
    }

    /** Returns a schedule that is due at each multiple of the interval since 1970-01-01T00:00:00Z. */
    public static Schedule every(String name, String command, Duration interval) {
        return of(name, command, Timing.every(interval));
    }

    private static Schedule of(String name, String command, Timing timing) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("a schedule's name must have 1 to 100 characters of a-z, 0-9, _ and -,"
                    + " and begin with a letter or digit");
        }
        String valid = RowName.command(command).match(RowName::text, problem -> {
            throw new IllegalArgumentException("the command name is invalid: " + problem);
        });
        return new Schedule(new Required(name, valid, timing), null, null, null, null, Missed.ONCE, Overlap.WAIT);
    }

    public String name() {
        return required.name();
    }

    /** Returns the name of the commands that it inserts. */
    public String command() {
        return required.command();
    }

    public Timing timing() {
        return required.timing();
    }

    /** Sets the commands' ordering key. By default they have none. */
    public Schedule key(String key) {
        return new Schedule(required, checked("key", key, 512), json, tenantId, source, missed, overlap);
    }

    public Optional<String> key() {
        return Optional.ofNullable(key);
    }

    /** Sets the commands' payload. It stays in the schedule's row, so it must hold no secret. */
    public Schedule json(String json) {
        if (!JsonSyntax.isValid(checked("payload", json, MAX_PAYLOAD_LENGTH))) {
            throw new IllegalArgumentException("payload is not JSON; write for example {\"days\": 7}");
        }
        return new Schedule(required, key, json, tenantId, source, missed, overlap);
    }

    public Optional<String> json() {
        return Optional.ofNullable(json);
    }

    /** Sets the commands' tenant. */
    public Schedule tenantId(String tenantId) {
        return new Schedule(required, key, json, checked("tenant id", tenantId, 64), source, missed, overlap);
    }

    public Optional<String> tenantId() {
        return Optional.ofNullable(tenantId);
    }

    /** Names the source that gets the commands. An executor with several sources requires it. */
    public Schedule source(String source) {
        return new Schedule(required, key, json, tenantId, Objects.requireNonNull(source), missed, overlap);
    }

    public Optional<String> source() {
        return Optional.ofNullable(source);
    }

    /** Defaults to {@link Missed#ONCE}. */
    public Schedule missed(Missed missed) {
        return new Schedule(required, key, json, tenantId, source, Objects.requireNonNull(missed), overlap);
    }

    public Missed missed() {
        return missed;
    }

    /** Defaults to {@link Overlap#WAIT}. */
    public Schedule overlap(Overlap overlap) {
        return new Schedule(required, key, json, tenantId, source, missed, Objects.requireNonNull(overlap));
    }

    public Overlap overlap() {
        return overlap;
    }

    private static String checked(String field, String text, int maxLength) {
        if (text.isEmpty() || text.codePointCount(0, text.length()) > maxLength) {
            throw new IllegalArgumentException(field + " must have 1 to " + maxLength + " characters");
        }
        if (text.indexOf('\0') >= 0 || !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new IllegalArgumentException(
                    field + " contains a NUL or an unpaired surrogate, which PostgreSQL cannot store as text");
        }
        return text;
    }

    private List<Object> values() {
        return List.of(required, key(), json(), tenantId(), source(), missed, overlap);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Schedule schedule && values().equals(schedule.values());
    }

    @Override
    public int hashCode() {
        return values().hashCode();
    }

    @Override
    public String toString() {
        return name() + ": " + command() + ", " + timing().describe();
    }
}
