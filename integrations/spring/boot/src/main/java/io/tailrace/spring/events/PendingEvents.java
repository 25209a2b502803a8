package io.tailrace.spring.events;

import io.tailrace.client.Event;
import io.tailrace.client.OutboxHook;
import io.tailrace.client.RowType;
import io.tailrace.contract.record.Origin;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The application events of one transaction. Their rows are written as late as their order allows: before the next row
 * of their key, or else just before the commit. Until then a forwarder can write its own row instead, with its headers.
 * Used by the transaction's thread.
 */
public final class PendingEvents implements TransactionSynchronization {
    /** Bounds the memory of a transaction that writes millions of events. */
    private static final int MAX_REMEMBERED_WRITES = 100_000;

    private static final Comparator<Entry> IN_ORDER = Comparator.comparingInt(Entry::number);

    private record Entry(int number, Publication publication, Event event, Origin origin, EventTarget target) {
        String json() {
            return Objects.requireNonNull(OutboxHook.View.of(event).json());
        }
    }

    final Set<Object> constantsWithRow = Collections.newSetFromMap(new IdentityHashMap<>());

    private final Map<Publication, Entry> entries = new HashMap<>();
    private final Map<Optional<String>, NavigableSet<Entry>> unwrittenByKey = new HashMap<>();

    // The two sides that have yet to find their pair, by digest.
    private final Map<UUID, Deque<Publication>> publications = new HashMap<>();
    private final Map<UUID, List<Optional<String>>> tenantsOfWrites = new HashMap<>();
    private int rememberedWrites;

    private final Map<EventTarget, SqlWrites> sqlWrites = new HashMap<>();
    private boolean hasWrittenEarly;

    /** Why an event of this transaction lacks its row. */
    private @Nullable RuntimeException failure;

    /** What a rollback must take back, the newest first. A savepoint is a size of this log. */
    private final Deque<Runnable> undoLog = new ArrayDeque<>();

    private final IdentityHashMap<Object, Integer> savepoints = new IdentityHashMap<>();

    private PendingEvents() {}

    /** Takes a typed event in the current transaction, which must exist. */
    public static void add(Event event, EventTarget target, boolean isStated, boolean hasListeners) {
        current().orElseThrow().take(event, target, isStated, hasListeners);
    }

    /** A mark for rollback would not do, because Spring ignores one from the phase BEFORE_COMMIT until it has committed. */
    static void failCommit(RuntimeException cause) {
        current().filter(events -> events.failure == null).ifPresent(events -> {
            events.failure = cause;
            events.undoLog.push(() -> events.failure = null);
        });
    }

    /** Writes the rows that the current transaction still owes, or throws if it must not commit. */
    public static void write() {
        existing().ifPresent(events -> {
            boolean mayBeDoubled = events.hasWrittenEarly;
            events.requireNoFailure();
            events.write(events::unwritten);
            events.hasWrittenEarly = false;
            if (mayBeDoubled) {
                // Too late to pair, but a row that SQL has doubled since then fails the commit.
                events.sqlWrites.values().forEach(SqlWrites::pair);
            }
            // The callbacks of the entities' flush may have published too.
            events.requireNoFailure();
        });
    }

    private void requireNoFailure() {
        if (failure != null) {
            throw new IllegalStateException(
                    "The transaction cannot commit, because one of its application events has failed: "
                            + failure.getMessage(),
                    failure);
        }
    }

    /** Whether {@link #failCommit} was called for the current transaction. */
    public static boolean hasFailed() {
        return existing().filter(events -> events.failure != null).isPresent();
    }

    /** Whether {@link #write} has anything to do. */
    public static boolean hasUnwritten() {
        return hasFailed()
                || existing().filter(events -> !events.unwritten().isEmpty()).isPresent();
    }

    /**
     * Ends the pairing after {@link #write}, so that an equal event of the transaction's next handler gets its own row. The
     * undo log stays, because a rollback still takes back the earlier handlers' publications.
     */
    public static void reset() {
        existing().ifPresent(events -> {
            events.entries.clear();
            events.forgetPairs();
        });
    }

    /** Forgets the current transaction's events, after a rollback to a savepoint that Spring does not know of. */
    public static void forget() {
        existing().ifPresent(events -> {
            events.unwritten().forEach(entry -> entry.publication().rollBack());
            events.failure = null;
            events.forgetPairs();
        });
    }

    private void forgetPairs() {
        publications.clear();
        tenantsOfWrites.clear();
        rememberedWrites = 0;
        sqlWrites.clear();
        constantsWithRow.clear();
    }

    static Optional<PendingEvents> existing() {
        return Optional.ofNullable((PendingEvents) TransactionSynchronizationManager.getResource(PendingEvents.class));
    }

    /** Empty outside a transaction. */
    static Optional<PendingEvents> current() {
        if (!TransactionSynchronizationManager.isSynchronizationActive()
                || !TransactionSynchronizationManager.isActualTransactionActive()) {
            return Optional.empty();
        }
        return existing().or(() -> {
            PendingEvents created = new PendingEvents();
            TransactionSynchronizationManager.registerSynchronization(created);
            created.resume();
            return Optional.of(created);
        });
    }

    private void take(Event event, EventTarget target, boolean isStated, boolean hasListeners) {
        OutboxHook.View view = OutboxHook.View.of(event);
        UUID digest = digest(view);
        Origin origin = OutboxHook.currentOrigin(target.outbox());
        Publication publication = new Publication(view, origin.tenantId(), isStated);
        if (takeEarlierWrite(digest, publication)) {
            return;
        }
        Entry entry = new Entry(entries.size(), publication, event, origin, target);
        entries.put(publication, entry);
        unwrittenOf(publication.key).add(entry);
        publications.computeIfAbsent(digest, _ -> new ArrayDeque<>(1)).add(publication);
        undoLog.push(publication::rollBack);
        Forwarding.published(Objects.requireNonNull(view.source()), publication);
        if (hasListeners) {
            Deliveries.begin(publication);
            AsyncListeners.published(publication);
            sqlWrites
                    .computeIfAbsent(target, _ -> new SqlWrites(target.jdbc(), undoLog::push))
                    .watch(publication, Objects.requireNonNull(view.json()));
        }
    }

    /** A listener of the phase BEFORE_COMMIT is about to run, and may write the event in SQL. */
    void beforeListener(Publication publication) {
        Entry entry = entries.get(publication);
        if (entry != null && publication.needsRow()) {
            Optional.ofNullable(sqlWrites.get(entry.target())).ifPresent(writes -> writes.makeRoomFor(entry.json()));
        }
    }

    /** Whether a write only adds fields to a publication of this transaction, or only omits some. */
    boolean agrees(Publication publication, OutboxHook.View written) {
        Entry entry = entries.get(publication);
        String json = written.json();
        return entry != null
                && json != null
                && Optional.ofNullable(sqlWrites.get(entry.target()))
                        .filter(writes -> writes.agrees(List.of(entry.json()), json))
                        .isPresent();
    }

    private boolean takeEarlierWrite(UUID digest, Publication publication) {
        List<Optional<String>> tenants = tenantsOfWrites.get(digest);
        for (int i = 0; tenants != null && i < tenants.size(); i++) {
            if (publication.allowsTenant(tenants.get(i).orElse(null))) {
                Optional<String> tenant = tenants.get(i);
                forgetWrite(digest, tenant);
                undoLog.push(() -> rememberWrite(digest, tenant));
                return true;
            }
        }
        return false;
    }

    /** Pairs a write of the application with the oldest publication of an equal event. */
    Optional<Publication> forwardEqual(OutboxHook.View event, @Nullable String tenant) {
        Deque<Publication> equal = publications.isEmpty() ? null : publications.get(digest(event));
        if (equal == null) {
            return Optional.empty();
        }
        for (Iterator<Publication> each = equal.iterator(); each.hasNext(); ) {
            Publication oldest = each.next();
            if (oldest.allowsTenant(tenant)) {
                each.remove();
                undoLog.push(() -> equal.push(oldest));
                if (oldest.forward()) {
                    return Optional.of(oldest);
                }
            }
        }
        return Optional.empty();
    }

    /** Writes the events that precede a forwarded one. The publication may be that of another transaction. */
    void beforeForward(Publication publication) {
        undoLog.push(publication::undoForward);
        Entry own = entries.get(publication);
        if (own != null && publication.key.isPresent()) {
            write(() -> List.copyOf(unwrittenOf(publication.key).headSet(own)));
        }
    }

    /** Writes the earlier events of the key, and remembers the write for a {@code publishEvent} that may follow. */
    void beforeOtherWrite(OutboxHook.View event, @Nullable String tenant) {
        Set<Entry> earlier = event.key() == null ? null : unwrittenByKey.get(Optional.of(event.key()));
        if (earlier != null) {
            write(() -> List.copyOf(earlier));
        }
        if (rememberedWrites < MAX_REMEMBERED_WRITES) {
            Optional.ofNullable(event.source()).map(Forwarding::written).ifPresent(undoLog::push);
            UUID digest = digest(event);
            rememberWrite(digest, Optional.ofNullable(tenant));
            undoLog.push(() -> forgetWrite(digest, Optional.ofNullable(tenant)));
        }
    }

    /** Selects again after each flush of the entities, whose callbacks may publish and write events. */
    private void write(Supplier<List<Entry>> selection) {
        for (List<Entry> due = selection.get(); !due.isEmpty(); due = selection.get()) {
            if (due.stream().noneMatch(entry -> entry.publication().needsRow())) {
                due.forEach(this::dequeue);
                return;
            }
            EventTarget target = due.getFirst().target();
            target.transaction().accept(connection -> {
                Optional.ofNullable(sqlWrites.get(target)).ifPresent(SqlWrites::pair);
                insertByOrigin(
                        connection,
                        selection.get().stream()
                                .filter(entry -> entry.target().equals(target))
                                .toList());
                return true;
            });
        }
    }

    private void insertByOrigin(Connection connection, List<Entry> due) throws SQLException {
        int start = 0;
        for (int end = 1; end <= due.size(); end++) {
            if (end == due.size()
                    || !due.get(end).origin().equals(due.get(start).origin())) {
                insert(connection, due.subList(start, end));
                start = end;
            }
        }
    }

    private void insert(Connection connection, List<Entry> due) throws SQLException {
        List<Entry> batch = new ArrayList<>();
        for (Entry entry : due) {
            dequeue(entry);
            if (entry.publication().beginWrite()) {
                undoLog.push(entry.publication()::undoWrite);
                hasWrittenEarly = true;
                batch.add(entry);
            }
        }
        try {
            Entry first = due.getFirst();
            List<Event> events = batch.stream().map(Entry::event).toList();
            Iterator<UUID> ids = OutboxHook.write(first.target().outbox(), connection, events, first.origin())
                    .iterator();
            batch.forEach(entry -> entry.publication().endWrite(Optional.of(ids.next())));
        } finally {
            batch.forEach(entry -> entry.publication().endWrite(Optional.empty()));
        }
    }

    private void dequeue(Entry entry) {
        Optional<String> key = entry.publication().key;
        unwrittenOf(key).remove(entry);
        unwrittenByKey.remove(key, Set.of());
        undoLog.push(() -> unwrittenOf(key).add(entry));
    }

    private List<Entry> unwritten() {
        return unwrittenByKey.values().stream()
                .flatMap(Set::stream)
                .sorted(IN_ORDER)
                .toList();
    }

    private NavigableSet<Entry> unwrittenOf(Optional<String> key) {
        return unwrittenByKey.computeIfAbsent(key, _ -> new TreeSet<>(IN_ORDER));
    }

    private void rememberWrite(UUID digest, Optional<String> tenant) {
        tenantsOfWrites.computeIfAbsent(digest, _ -> new ArrayList<>(1)).add(tenant);
        rememberedWrites++;
    }

    private void forgetWrite(UUID digest, Optional<String> tenant) {
        List<Optional<String>> tenants = tenantsOfWrites.get(digest);
        if (tenants != null && tenants.remove(tenant)) {
            tenantsOfWrites.remove(digest, List.of());
            rememberedWrites--;
        }
    }

    /** Takes the key from the object, because a forwarder may give the row another. */
    private static UUID digest(OutboxHook.View event) {
        Object source = event.source();
        String key = source == null
                ? event.key()
                : RowType.ofEvent(source.getClass()).keyOf(source).orElse(null);
        String content = event.name() + '\0' + event.version() + '\0' + key + '\0' + event.json();
        return UUID.nameUUIDFromBytes(content.getBytes(StandardCharsets.UTF_8));
    }

    private void undoTo(int size) {
        while (undoLog.size() > size) {
            undoLog.pop().run();
        }
    }

    /** Learns of a rollback before the listeners do, whose writes must then not count as already written. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void suspend() {
        TransactionSynchronizationManager.unbindResourceIfPossible(PendingEvents.class);
    }

    @Override
    public void resume() {
        TransactionSynchronizationManager.bindResource(PendingEvents.class, this);
    }

    @Override
    public void savepoint(Object savepoint) {
        savepoints.put(savepoint, undoLog.size());
    }

    /** An unknown savepoint is older than this object. */
    @Override
    public void savepointRollback(Object savepoint) {
        undoTo(savepoints.getOrDefault(savepoint, 0));
    }

    /** Rows are still owed only if the commit was that of an inner transaction, whose manager Tailrace does not know. */
    @Override
    public void afterCommit() {
        write(this::unwritten);
    }

    @Override
    public void afterCompletion(int status) {
        suspend();
        Deliveries.forgetEnded();
        if (status != STATUS_COMMITTED) {
            undoTo(0);
        }
    }
}
