package io.tailrace.operations.erase;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** What is left of the target at one time. Reading it changes nothing. */
final class Survey {

    private static final String MAY_CALL = "SELECT has_function_privilege(to_regproc(?)::oid, 'EXECUTE') IS TRUE";

    /**
     * The target's rows in one database.
     *
     * @param config restricted to that source
     * @param outbox an event for each row
     */
    record Source(TailraceConfig config, List<ChannelErasure> channels, EventMarks marks, List<Event> outbox) {}

    final List<Source> sources = new ArrayList<>();

    /** By channel. */
    final Map<String, List<DeadLetter>> letters = new LinkedHashMap<>();

    final WaitingRows waiting;

    /** The tenants of everything that a round would change. The empty text stands for none. */
    final SortedSet<String> tenants = new TreeSet<>();

    /** The names of the schedules that insert commands of the target. */
    final List<String> schedules = new ArrayList<>();

    private final TailraceConfig config;
    private final ErasureTarget target;
    private final KnownEvents events;
    private final Predicate<UUID> slice;
    private final Progress progress;
    private boolean hasErased;

    /** The dead rows, as {@link #identity} writes them. */
    private final Set<String> deadRows = new HashSet<>();

    /**
     * @param events those of the raw topic and of earlier surveys; this one adds to them
     * @param slice the ids of the commands and events to keep; lanes and dead letters are kept in full
     */
    Survey(
            TailraceConfig config,
            Eraser.Request request,
            DeadLetterAdmin deadLetters,
            KnownEvents events,
            Predicate<UUID> slice,
            Progress progress) {
        this.config = config;
        this.target = request.target();
        this.events = events;
        this.slice = slice;
        this.progress = progress;
        this.waiting = WaitingRows.read(config, target, request.sources(), progress);
        progress.begin("reading the dead letters");
        config.channels().forEach(channel -> letters.put(channel, list(deadLetters, channel, request.sources())));

        waiting.forEachEvent(this::addEvent);
        letters.values().stream()
                .flatMap(List::stream)
                .filter(letter -> !letter.channel().equals(Topics.COMMANDS) && target.matches(letter.headers()))
                .forEach(letter -> Event.of(letter.headers()).ifPresent(event -> addEvent(letter.source(), event)));
        List<TailraceConfig> each = config.eachSource();
        List<List<Event>> outboxes = each.stream().map(this::readOutbox).toList();
        events.findSharedIds();
        for (int i = 0; i < each.size(); i++) {
            TailraceConfig source = each.get(i);
            List<Event> outbox = outboxes.get(i);
            sources.add(new OperatorDatabase(source.source())
                    .read("finding the rows to erase", connection -> readSource(connection, source, outbox)));
        }
        letters.replaceAll((_, all) -> all.stream().filter(this::select).toList());
    }

    /** Whether a round would find nothing to change. */
    boolean isEmpty() {
        return counts().byName().isEmpty();
    }

    ErasureCounts counts() {
        return counts(_ -> true);
    }

    /** Counts only the dead letters of these row ids, so that the counts of all slices add up. */
    ErasureCounts counts(Predicate<UUID> ofLetters) {
        ErasureCounts counts = new ErasureCounts();
        letters.values().stream()
                .flatMap(List::stream)
                .filter(letter -> ofLetters.test(letter.uuid().orElse(new UUID(0, 0))))
                .forEach(letter -> counts.add(letter.name(), Counts.DEAD_LETTER));
        for (Source source : sources) {
            counts.addAll(source.marks().counts());
            source.outbox().forEach(event -> counts.add(event.name(), Counts.EVENT));
            for (ChannelErasure channel : source.channels()) {
                channel.rows().forEach(row -> counts.add(row.name(), Counts.ofRow(channel.channel(), row)));
            }
        }
        return counts;
    }

    /** Whether an inbox row of the target's events has been erased. */
    boolean hasErased() {
        return hasErased;
    }

    /** The number of the target's events whose inbox rows must stay, because they share their id. */
    long sharedIds() {
        return config.eachSource().stream()
                .mapToLong(source -> events.sharedIds(source.ceSource()).size())
                .sum();
    }

    private static List<DeadLetter> list(DeadLetterAdmin deadLetters, String channel, Set<String> sources) {
        try {
            return deadLetters.listWithoutPayloads(channel, DeadLetterFilter.ALL.withSources(sources));
        } catch (UnknownTopicOrPartitionException hasNeverRun) {
            return List.of();
        }
    }

    private void addEvent(String source, Event event) {
        if (slice.test(event.id())) {
            events.add(source, event);
        }
    }

    private List<Event> readOutbox(TailraceConfig source) {
        OutboxRows outbox = new OutboxRows(source, target);
        List<Event> found = new OperatorDatabase(source.source())
                .read("finding the events to erase", connection -> outbox.find(connection, slice, progress));
        for (Event event : found) {
            events.add(source.ceSource(), event);
            tenants.add(event.tenant());
        }
        return found;
    }

    private Source readSource(Connection connection, TailraceConfig source, List<Event> outbox) throws SQLException {
        TableNames tables = source.source().tables();
        CommandRows commands = new CommandRows(tables, target);
        List<ChannelErasure> channels = new ArrayList<>();
        channels.add(new ChannelErasure(commands, commands.find(connection, slice, progress), progress));

        List<Event> all = events.of(source.ceSource());
        Set<UUID> shared = events.sharedIds(source.ceSource());
        shared.addAll(new OutboxRows(source, target)
                .shared(connection, all.stream().map(Event::id).toList()));
        List<Event> own =
                all.stream().filter(event -> !shared.contains(event.id())).toList();
        for (SubscriptionConfig subscription : config.subscriptions()) {
            InboxRows inbox = new InboxRows(tables, source.ceSource(), subscription);
            InboxRows.Found found = inbox.find(connection, own, progress);
            channels.add(new ChannelErasure(inbox, found.rows(), progress));
            hasErased |= found.hasErased();
        }

        for (ChannelErasure channel : channels) {
            for (Row row : channel.rows()) {
                tenants.add(row.tenant());
                if (row.state().isDead()) {
                    deadRows.add(identity(channel.channel(), source.ceSource(), row.id(), row.place()));
                }
            }
        }
        String listSchedules = tables.qualified("list_schedules");
        if (Sql.isTrue(connection, MAY_CALL, listSchedules)) {
            String sql = "SELECT name FROM %s() WHERE %s".formatted(listSchedules, target.condition(CommandRows.NAME));
            schedules.addAll(Sql.list(connection, sql, row -> row.getString(1), target.parameters()));
        }
        return new Source(source, channels, readMarks(connection, source, own), outbox);
    }

    private EventMarks readMarks(Connection connection, TailraceConfig source, List<Event> own) throws SQLException {
        EventMarks marks = EventMarks.find(connection, source.source().tables(), own);
        marks.unmarked().forEach(event -> tenants.add(event.tenant()));
        return marks;
    }

    /** A letter that was written without its row's content lacks the tenant. It goes with the dead row at its place. */
    private boolean select(DeadLetter letter) {
        Optional<String> tenant = letter.headers().text(HeaderName.CE_TENANTID);
        Optional<UUID> id = letter.uuid();
        Optional<Place> place = letter.place();
        if (tenant.isEmpty()
                && id.isPresent()
                && place.isPresent()
                && deadRows.contains(identity(
                        letter.channel(), letter.source(), id.get(), place.get().packed()))) {
            return true;
        }
        boolean matches = target.matches(letter.headers());
        if (matches) {
            tenants.add(tenant.orElse(""));
        }
        return matches;
    }

    private static String identity(String channel, String source, UUID id, long place) {
        return channel + " " + source + " " + id + " " + place;
    }
}
