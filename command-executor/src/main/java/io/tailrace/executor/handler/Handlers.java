package io.tailrace.executor.handler;

import io.tailrace.client.trace.Tracing;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.schedule.Schedule;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The registry of an application's command and event handlers, interceptors, upcasters and schedules. Immutable. */
public final class Handlers {

    /** A private copy, which never changes. */
    private final Builder content;

    /** The names, without their versions, that no pattern serves. */
    private final Set<String> withOwnHandler;

    /** The scheduler asks for every row, under its lock. */
    private final BoundedCache<String, Optional<CommandHandler>> found = new BoundedCache<>(4_096);

    private record Ranged(Versions versions, CommandHandler handler) {}

    private Handlers(Builder builder) {
        this.content = builder.copy();
        this.withOwnHandler = Stream.concat(content.byName.keySet().stream(), content.byBaseName.keySet().stream())
                .flatMap(text -> RowName.command(text).name().stream())
                .map(RowName::unversioned)
                .collect(Collectors.toUnmodifiableSet());
    }

    public static Handlers none() {
        return builder().build();
    }

    public static Handlers of(CommandHandler... handlers) {
        Builder builder = builder();
        for (CommandHandler handler : handlers) {
            builder.add(handler);
        }
        return builder.build();
    }

    /** Returns a registry of the implementations that {@link ServiceLoader} finds. */
    public static Handlers discovered(ClassLoader loader) {
        return builder().addDiscovered(loader).build();
    }

    /** Returns a builder that starts with a copy of this registry. */
    public Builder toBuilder() {
        return content.copy();
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Finds the handler for a command name, which may have a version suffix. */
    public Optional<CommandHandler> find(String commandName) {
        CommandHandler exact = content.byName.get(commandName);
        if (exact != null || (content.byBaseName.isEmpty() && content.byPattern.isEmpty())) {
            return Optional.ofNullable(exact);
        }
        return RowName.command(commandName)
                .name()
                .flatMap(name -> found.get(commandName, _ -> findByVersionOrPattern(name)));
    }

    /** A version that its name's handlers lack waits for their next deployment, instead of going to a pattern. */
    private Optional<CommandHandler> findByVersionOrPattern(RowName name) {
        String base = name.unversioned();
        if (!withOwnHandler.contains(base)) {
            return NamePattern.bestWildcard(content.byPattern.keySet(), name.text())
                    .map(content.byPattern::get);
        }
        return content.byBaseName.getOrDefault(base, List.of()).stream()
                .filter(each -> each.versions().contains(versionOf(name)))
                .map(Ranged::handler)
                .findFirst();
    }

    /** Returns the event handlers with their interceptors and upcasters. */
    public EventHandlers events() {
        return content.events;
    }

    /** Returns all handled command names and patterns. Names with a version range are listed without a suffix. */
    public Set<String> names() {
        Set<String> all = new TreeSet<>(content.byName.keySet());
        all.addAll(content.byBaseName.keySet());
        all.addAll(content.byPattern.keySet());
        return all;
    }

    /** Returns whether a handler runs inside its row's transaction, as all but the external ones do. */
    public boolean hasHandlerInTransaction() {
        return !events().subscriptions().isEmpty()
                || commandHandlers().anyMatch(handler -> !(handler instanceof ExternalHandler));
    }

    Stream<CommandHandler> commandHandlers() {
        Stream<Ranged> ranged = content.byBaseName.values().stream().flatMap(List::stream);
        return Stream.concat(content.byName.values().stream(), ranged.map(Ranged::handler));
    }

    /** Returns the handled command names and patterns. A space and its {@link Versions} follow a name with a range. */
    public Set<String> namesWithVersions() {
        Set<String> all = new TreeSet<>(content.byName.keySet());
        all.addAll(content.byPattern.keySet());
        content.byBaseName.forEach((base, ranges) -> ranges.forEach(each -> all.add(base + " " + each.versions())));
        return all;
    }

    /** Returns a short hash of the handled command names, versions and patterns. */
    public String digest() {
        return UUID.nameUUIDFromBytes(String.join(",", namesWithVersions()).getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, 8);
    }

    /** Returns the command interceptors, outermost first. */
    public List<CommandInterceptor> interceptors() {
        return content.interceptors;
    }

    /** Returns the interceptors of whole runs, outermost first. */
    public List<RunInterceptor> runInterceptors() {
        return content.runInterceptors;
    }

    /** Returns the settings that the handlers declare, by their path in the configuration. */
    public Map<List<String>, Object> declared() {
        return Collections.unmodifiableMap(content.declared);
    }

    /** Returns the upcasters for commands. */
    public Upcasters upcasters() {
        return content.upcasters;
    }

    /** Returns the schedules that an executor with this registry declares, sorted by name. */
    public List<Schedule> schedules() {
        return List.copyOf(content.schedules.values());
    }

    public Optional<PayloadCodec> payloadCodec() {
        return Optional.ofNullable(content.codec);
    }

    public Optional<Tracing> tracing() {
        return Optional.ofNullable(content.tracing);
    }

    public Optional<Transactions> transactions() {
        return Optional.ofNullable(content.transactions);
    }

    /** Whether the application is ready for its handlers to run. */
    public boolean mayBegin() {
        return content.mayBegin.getAsBoolean();
    }

    private static int versionOf(RowName name) {
        return name.version(OptionalInt.empty()).orElse(1);
    }

    /** Builds a registry, and rejects two handlers for the same name and version. Not thread-safe. */
    public static final class Builder {

        private final Map<String, CommandHandler> byName = new HashMap<>();
        private final Map<String, List<Ranged>> byBaseName = new HashMap<>();
        private final Map<String, ExternalHandler> byPattern = new HashMap<>();
        private final Map<String, Schedule> schedules = new TreeMap<>();
        private Upcasters upcasters = Upcasters.NONE;
        private List<CommandInterceptor> interceptors = List.of();
        private List<RunInterceptor> runInterceptors = List.of();
        private final Map<List<String>, Object> declared = new LinkedHashMap<>();
        private EventHandlers events = EventHandlers.NONE;
        private @Nullable PayloadCodec codec;
        private @Nullable Transactions transactions;
        private BooleanSupplier mayBegin = () -> true;
        private @Nullable Tracing tracing;

        private Builder() {}

        private Builder copy() {
            Builder copy = new Builder();
            copy.byName.putAll(byName);
            byBaseName.forEach((base, versioned) -> copy.byBaseName.put(base, new ArrayList<>(versioned)));
            copy.byPattern.putAll(byPattern);
            copy.schedules.putAll(schedules);
            copy.upcasters = upcasters;
            copy.interceptors = interceptors;
            copy.runInterceptors = runInterceptors;
            copy.declared.putAll(declared);
            copy.events = events;
            copy.codec = codec;
            copy.transactions = transactions;
            copy.tracing = tracing;
            copy.mayBegin = mayBegin;
            return copy;
        }

        /** Makes a started executor leave all rows to the others until the condition holds. It polls the condition. */
        public Builder beginWhen(BooleanSupplier condition) {
            this.mayBegin = condition;
            return this;
        }

        /** Runs the handlers of commands and events in the transactions of this manager instead of plain JDBC ones. */
        public Builder transactions(Transactions manager) {
            this.transactions = manager;
            return this;
        }

        /**
         * Adds a command handler.
         *
         * @throws IllegalArgumentException if it declares no name, an invalid name, or a name that already has a
         *     handler
         */
        public Builder add(CommandHandler handler) {
            Set<String> names = Set.copyOf(handler.names());
            if (names.isEmpty()) {
                throw new IllegalArgumentException(
                        classOf(handler) + " declares no command name; return at least one from names()");
            }
            if (handler instanceof ExternalHandler external) {
                external.timeout().ifPresent(timeout -> checkTimeout(external, timeout));
            }
            Optional<Versions> versions = handler.versions();
            for (String text : names) {
                RowName name = parseName(text, handler);
                if (versions.isPresent()) {
                    addVersioned(name, versions.get(), handler);
                } else {
                    addExact(name, handler);
                }
            }
            return this;
        }

        /**
         * Adds a webhook's handler for a name or a {@link NamePattern}. A pattern serves the names that have no handler of
         * their own in any version, and no more specific pattern.
         *
         * @throws IllegalArgumentException if the name or pattern already has a handler
         */
        public Builder addWebhook(String nameOrPattern, ExternalHandler handler) {
            if (!nameOrPattern.contains("*")) {
                return add(handler);
            }
            ExternalHandler other = byPattern.putIfAbsent(nameOrPattern, handler);
            if (other != null) {
                throw duplicateHandler(other, handler, nameOrPattern);
            }
            return this;
        }

        /**
         * Adds an event handler.
         *
         * @throws IllegalArgumentException if its subscription name or a pattern is invalid, or the pattern already has
         *     a handler in that subscription
         */
        public Builder add(EventHandler handler) {
            events = events.with(handler);
            return this;
        }

        /**
         * Adds the objects' methods that have {@code @OnCommand}, {@code @OnEvent} or {@code @Recurring}.
         *
         * @throws IllegalArgumentException with a line for each method that cannot be a handler
         */
        public Builder addMethods(Object... owners) {
            MethodRegistrar.addAll(this, List.of(owners));
            return this;
        }

        /** Adds a command interceptor at the position given by {@link CommandInterceptor#order}. */
        public Builder add(CommandInterceptor interceptor) {
            interceptors = Stream.concat(interceptors.stream(), Stream.of(interceptor))
                    .sorted(Comparator.comparingInt(CommandInterceptor::order))
                    .toList();
            return this;
        }

        /** Adds an event interceptor at the position given by {@link EventInterceptor#order}. */
        public Builder add(EventInterceptor interceptor) {
            events = events.with(interceptor);
            return this;
        }

        /**
         * Adds an upcaster for commands or events.
         *
         * @throws IllegalArgumentException if its name is invalid or has a version suffix, or the name and version
         *     already have an upcaster
         */
        public Builder add(Upcaster upcaster) {
            if (upcaster.isForEvents()) {
                events = events.with(upcaster);
            } else {
                upcasters = upcasters.with(parseName(upcaster.name(), upcaster), upcaster);
            }
            return this;
        }

        /**
         * Adds a schedule, which the executor declares like one in its configuration.
         *
         * @throws IllegalArgumentException if another schedule has its name
         */
        public Builder add(Schedule schedule) {
            if (schedules.putIfAbsent(schedule.name(), schedule) != null) {
                throw new IllegalArgumentException(
                        "two schedules are named '%s'; rename one of them".formatted(schedule.name()));
            }
            return this;
        }

        /** Adds an interceptor of whole runs at the position given by {@link RunInterceptor#order}. */
        public Builder aroundRuns(RunInterceptor interceptor) {
            runInterceptors = Stream.concat(runInterceptors.stream(), Stream.of(interceptor))
                    .sorted(Comparator.comparingInt(RunInterceptor::order))
                    .toList();
            return this;
        }

        /**
         * Declares a setting, which applies unless the configuration has that key.
         *
         * @param path the key's segments, such as {@code limits, partner, rate}
         * @param value a text, or a list of texts
         * @throws IllegalArgumentException if the key is already declared with another value
         */
        public Builder declare(List<String> path, Object value) {
            Object other = declared.putIfAbsent(List.copyOf(path), value);
            if (other != null && !other.equals(value)) {
                throw new IllegalArgumentException("%s is declared as both %s and %s; declare it once"
                        .formatted(String.join(".", path), other, value));
            }
            return this;
        }

        /** Records a span for each attempt, each write through a handler's context, and each webhook request. */
        public Builder tracing(Tracing spans) {
            tracing = spans;
            runInterceptors = runInterceptors.stream()
                    .filter(each -> !(each instanceof RunTracing))
                    .toList();
            return aroundRuns(new RunTracing(spans));
        }

        /** Sets the codec for command and event payloads. It takes precedence over a discovered one. */
        public Builder payloadCodec(PayloadCodec payloadCodec) {
            this.codec = payloadCodec;
            return this;
        }

        /** Adds the handlers, interceptors, upcasters and the {@link PayloadCodec} that {@link ServiceLoader} finds with a class loader. */
        public Builder addDiscovered(ClassLoader loader) {
            Discovery.addTo(this, loader);
            Discovery.codec(loader).filter(_ -> codec == null).ifPresent(this::payloadCodec);
            return this;
        }

        public Handlers build() {
            return new Handlers(this);
        }

        private void addExact(RowName name, CommandHandler handler) {
            CommandHandler other = byName.putIfAbsent(name.text(), handler);
            if (other != null) {
                throw duplicateHandler(other, handler, name.text());
            }
            for (Ranged versioned : byBaseName.getOrDefault(name.unversioned(), List.of())) {
                if (versioned.versions().contains(versionOf(name))) {
                    throw duplicateHandler(versioned.handler(), handler, name.text());
                }
            }
        }

        private void addVersioned(RowName name, Versions versions, CommandHandler handler) {
            if (name.suffixVersion().isPresent()) {
                throw new IllegalArgumentException(
                        "%s declares versions() and the versioned name '%s'; remove the version from the name"
                                .formatted(classOf(handler), name.text()));
            }
            List<Ranged> registered = byBaseName.computeIfAbsent(name.text(), _ -> new ArrayList<>());
            for (Ranged other : registered) {
                if (other.versions().overlaps(versions)) {
                    throw duplicateHandler(other.handler(), handler, name.text());
                }
            }
            byName.forEach((text, other) -> {
                RowName exact = parseName(text, other);
                if (exact.unversioned().equals(name.text()) && versions.contains(versionOf(exact))) {
                    throw duplicateHandler(other, handler, text);
                }
            });
            registered.add(new Ranged(versions, handler));
        }

        private static void checkTimeout(ExternalHandler handler, Duration timeout) {
            if (timeout.toMillis() < 1 || timeout.compareTo(ExternalHandler.LONGEST) > 0) {
                throw new IllegalArgumentException("%s declares a timeout of %s; it must be 1 ms to %s"
                        .formatted(classOf(handler), timeout, ExternalHandler.LONGEST));
            }
        }

        private static RowName parseName(String text, Object owner) {
            return RowName.command(text).match(valid -> valid, problem -> {
                String code = owner instanceof Upcaster upcaster ? Upcasters.describe(upcaster) : classOf(owner);
                throw new IllegalArgumentException(
                        "%s declares the invalid name '%s': %s".formatted(code, text, problem));
            });
        }

        private static IllegalArgumentException duplicateHandler(Object one, Object other, String name) {
            return new IllegalArgumentException("both %s and %s handle '%s'; remove the name from one of them"
                    .formatted(classOf(one), classOf(other), name));
        }

        private static String classOf(Object owner) {
            return MethodAdapter.describe(owner);
        }
    }
}
