package io.tailrace.client;

import io.tailrace.contract.name.RowName;
import java.io.IOException;
import java.util.Optional;

/** The name, version and ordering key of a type with {@link TailraceEvent} or {@link TailraceCommand}. Thread-safe. */
public final class RowType {

    private static final ClassValue<Optional<RowType>> TYPES = new ClassValue<>() {
        @Override
        protected Optional<RowType> computeValue(Class<?> type) {
            TailraceEvent event = type.getAnnotation(TailraceEvent.class);
            TailraceCommand command = type.getAnnotation(TailraceCommand.class);
            if (event != null && command != null) {
                throw new IllegalArgumentException(
                        type.getName() + " has both @TailraceEvent and @TailraceCommand; keep one");
            }
            if (event != null) {
                return Optional.of(new RowType(type, true, event.value(), event.version()));
            }
            return Optional.ofNullable(command).map(found -> new RowType(type, false, found.value(), found.version()));
        }
    };

    private final boolean event;
    private final String name;
    private final int version;
    private final Optional<KeyReader> key;

    private RowType(Class<?> type, boolean event, String name, int version) {
        RowName parsed = (event ? RowName.event(name) : RowName.command(name)).match(valid -> valid, problem -> {
            throw new IllegalArgumentException(
                    "%s declares the invalid name '%s': %s".formatted(type.getName(), name, problem));
        });
        if (parsed.suffixVersion().isPresent()) {
            throw new IllegalArgumentException("%s has a version in its name; write (value = \"%s\", version = %d)"
                    .formatted(
                            type.getName(),
                            parsed.unversioned(),
                            parsed.suffixVersion().getAsInt()));
        }
        if (version < 1) {
            throw new IllegalArgumentException(
                    "%s declares version %d; versions begin at 1".formatted(type.getName(), version));
        }
        this.event = event;
        this.name = name;
        this.version = version;
        this.key = KeyReader.of(type);
    }

    /**
     * Reads a type's annotations, or returns empty if it is neither an event nor a command.
     *
     * @throws IllegalArgumentException if its name, version or key is invalid
     */
    public static Optional<RowType> find(Class<?> type) {
        return TYPES.get(type);
    }

    /** Like {@link #find}, but throws unless the type is an event. */
    public static RowType ofEvent(Class<?> type) {
        return find(type).filter(RowType::isEvent).orElseThrow(() -> wrongType(type, "an event", "@TailraceEvent"));
    }

    /** Like {@link #find}, but throws unless the type is a command. */
    public static RowType ofCommand(Class<?> type) {
        return find(type)
                .filter(found -> !found.event)
                .orElseThrow(() -> wrongType(type, "a command", "@TailraceCommand"));
    }

    /** Converts an object with {@link TailraceEvent}. An {@link Event} is returned as it is. */
    public static Event toEvent(Object payload, JsonWriter json) {
        if (payload instanceof Event built) {
            return built;
        }
        RowType type = ofEvent(payload.getClass());
        return type.fill(Event.of(type.name).version(type.version).madeFrom(payload), payload, json);
    }

    /** Converts an object with {@link TailraceCommand}. A {@link Command} is returned as it is. */
    public static Command toCommand(Object payload, JsonWriter json) {
        if (payload instanceof Command built) {
            return built;
        }
        RowType type = ofCommand(payload.getClass());
        return type.fill(Command.of(type.storedName()), payload, json);
    }

    /** Returns true for an event, and false for a command. */
    public boolean isEvent() {
        return event;
    }

    /** Returns the name without a version suffix. */
    public String name() {
        return name;
    }

    /** Returns the name as rows store it. Only a command of version 2 or later has a suffix. */
    public String storedName() {
        return event || version == 1 ? name : name + ".v" + version;
    }

    public int version() {
        return version;
    }

    /** Returns the ordering key of an object of this type, or empty if the type has no {@link OrderingKey}. */
    public Optional<String> keyOf(Object payload) {
        return key.map(reader -> reader.read(payload));
    }

    private <R extends Row<R>> R fill(R row, Object payload, JsonWriter json) {
        try {
            R keyed = keyOf(payload).map(row::key).orElse(row);
            String text = json.write(payload);
            UnwrittenFields.check(payload, text, json);
            return keyed.json(text);
        } catch (IOException e) {
            throw new IllegalArgumentException(payload.getClass().getName() + " cannot be written as JSON", e);
        }
    }

    private static IllegalArgumentException wrongType(Class<?> type, String expected, String annotation) {
        String fix = "annotate it with " + annotation;
        if (Row.class.isAssignableFrom(type) || find(type).isPresent()) {
            fix = "events are published, and commands are scheduled";
        } else if (Iterable.class.isAssignableFrom(type) || type.isArray()) {
            fix = "write several rows with publishAll or scheduleAll";
        }
        return new IllegalArgumentException("%s is not %s; %s".formatted(type.getName(), expected, fix));
    }
}
