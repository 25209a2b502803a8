package io.tailrace.operations.status;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.deadletter.DeadLetterGroups;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * One thing that an operator should know about, and what to do. Its texts hold names, keys and errors from rows, which
 * the caller must escape.
 *
 * @param details the first few of the keys, names or errors concerned
 * @param command a shell command that helps, with its arguments quoted; empty if there is none
 * @param alternative a shell command to run instead, in the case that the remedy describes; empty if there is none
 * @param rows how many rows it is known to affect now, by which it is ranked; zero if its kind counts none
 */
public record Concern(
        Kind kind, Line title, List<Line> details, String remedy, String command, String alternative, long rows) {

    static final int MAX_DETAILS = 3;

    public enum Level {
        OK,
        /** No problem was found, but the history is not recorded, or a table or list was too large to read whole. */
        PARTIAL,
        /** Something could not be read. */
        UNKNOWN,
        /** Rows are late or at risk, or were set aside. */
        WARNING,
        /** Rows are wrong, do not move, or soon will not. */
        CRITICAL;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The most important comes first, and a cause before its symptoms: a server that is down also stops the parts. */
    public enum Kind {
        TOO_FEW_BROKERS(Level.CRITICAL),
        SERVER_UNREADABLE(Level.UNKNOWN),
        ENGINE_REFUSED(Level.CRITICAL),
        PART_DOWN(Level.CRITICAL),
        NO_PROGRESS(Level.CRITICAL),
        MOVED_TABLE(Level.CRITICAL),
        ROWS_WRONG(Level.CRITICAL),
        SLOT_AT_RISK(Level.CRITICAL),
        INBOUND_REFUSED(Level.CRITICAL),
        DESTINATION_DOWN(Level.CRITICAL),
        KEYS_STOPPED(Level.CRITICAL),
        HANDLER_MISSING(Level.CRITICAL),
        CIRCUIT_OPEN(Level.CRITICAL),
        STILL_READING(Level.UNKNOWN),
        PART_WAITING(Level.WARNING),
        SOURCE_SILENT(Level.WARNING),
        RULES_WAITING(Level.WARNING),
        TOPIC_UNSAFE(Level.WARNING),
        REQUESTS_LOST(Level.WARNING),
        PART_BEHIND(Level.WARNING),
        SCHEDULE_STALLED(Level.WARNING),
        SCHEDULE_UNDECLARED(Level.WARNING),
        KEYS_RETRYING(Level.WARNING),
        COMMANDS_FAILING(Level.WARNING),
        COMMANDS_LATE(Level.WARNING),
        DEAD_LETTERS(Level.WARNING),
        PAUSED(Level.WARNING),
        INBOUND_IDS_SHARED(Level.WARNING),
        SUBSCRIPTION_ABANDONED(Level.WARNING),
        UNREADABLE(Level.UNKNOWN),
        READ_IN_PART(Level.PARTIAL),
        NONE(Level.OK);

        private final Level level;

        Kind(Level level) {
            this.level = level;
        }

        public Level level() {
            return level;
        }

        /** Returns the first of the neighbouring kinds that do not cause each other, and so are ranked by their rows. */
        Kind rank() {
            return switch (this) {
                case KEYS_STOPPED, HANDLER_MISSING, CIRCUIT_OPEN -> DESTINATION_DOWN;
                case COMMANDS_FAILING, DEAD_LETTERS, COMMANDS_LATE, PAUSED -> KEYS_RETRYING;
                default -> this;
            };
        }

        /** Whether due work makes no progress, and nobody has asked for that. */
        public boolean isStall() {
            return switch (this) {
                case PART_DOWN, NO_PROGRESS, HANDLER_MISSING, CIRCUIT_OPEN, SCHEDULE_STALLED -> true;
                default -> false;
            };
        }

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** What a line speaks of, so that the console can link to it. */
    public sealed interface Target {
        record Key(String key) implements Target {}

        record WaitingKeys() implements Target {}

        record Pauses() implements Target {}

        record Commands(SourceConfig source, String name) implements Target {}

        record Schedule(SourceConfig source, String name) implements Target {}

        record DeadLetters(String channel) implements Target {}

        record Cause(DeadLetterGroups.Group group) implements Target {}
    }

    /** A line of text, whose subject names the target. */
    public record Line(String before, String subject, String after, Optional<Target> target) {

        static Line of(String text) {
            return new Line(text, "", "", Optional.empty());
        }

        static Line of(String before, String subject, String after, Target target) {
            return new Line(before, SafeText.of(subject), after, Optional.of(target));
        }

        public String text() {
            return before + subject + after;
        }
    }

    static Concern of(Kind kind, String title, String remedy) {
        return of(kind, Line.of(title), remedy);
    }

    static Concern of(Kind kind, Line title, String remedy) {
        return new Concern(kind, title, List.of(), remedy, "", "", 0);
    }

    Concern run(String helpful) {
        return new Concern(kind, title, details, remedy, helpful, alternative, rows);
    }

    Concern orRun(String other) {
        return new Concern(kind, title, details, remedy, command, other, rows);
    }

    Concern affecting(long count) {
        return new Concern(kind, title, details, remedy, command, alternative, count);
    }

    Concern adding(String sentence) {
        return new Concern(kind, title, details, (remedy + " " + sentence).strip(), command, alternative, rows);
    }

    /** Lists the first items, and counts the others. */
    <T> Concern listing(List<T> items, Function<T, Line> describe) {
        int shown = items.size() == MAX_DETAILS + 1 ? items.size() : MAX_DETAILS;
        List<Line> lines =
                new ArrayList<>(items.stream().limit(shown).map(describe).toList());
        if (items.size() > shown) {
            lines.add(Line.of("and " + Amounts.number(items.size() - shown) + " more"));
        }
        return new Concern(kind, title, List.copyOf(lines), remedy, command, alternative, rows);
    }
}
