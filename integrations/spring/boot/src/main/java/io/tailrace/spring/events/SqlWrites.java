package io.tailrace.spring.events;

import io.tailrace.postgres.NotedEvents;
import io.tailrace.postgres.NotedEvents.Note;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.transaction.TransactionTimedOutException;

/**
 * Pairs one transaction's publications with the events that the application writes in SQL. The application's role may
 * not read the outbox, and {@code emit} leaves no row. So {@code fill_event} and {@code emit} note the events of the
 * watched names in a setting of the transaction. Used by the transaction's thread.
 */
final class SqlWrites {
    /** The database stops noting at 256 KiB, so the notes are read after this much has been published. */
    private static final int MAX_UNREAD_CHARACTERS = 32 * 1024;

    private static final int NOTE_OVERHEAD = 200;
    private static final int MAX_COMPARED = 200;
    private static final String IN_FAILED_TRANSACTION = "25P02";

    private record Candidate(int number, Publication publication, String json) {}

    private final JdbcOperations jdbc;
    private final Consumer<Runnable> onRollback;
    private final Set<String> names = new HashSet<>();
    private final NavigableMap<Integer, Candidate> candidates = new TreeMap<>();
    private int count;
    private long unreadCharacters;

    SqlWrites(JdbcOperations jdbc, Consumer<Runnable> onRollback) {
        this.jdbc = jdbc;
        this.onRollback = onRollback;
    }

    void watch(Publication publication, String json) {
        if (names.add(publication.name)) {
            onRollback.accept(() -> names.remove(publication.name));
            pairUnlessFailed();
        }
        makeRoomFor(json);
        int number = count++;
        candidates.put(number, new Candidate(number, publication, json));
        onRollback.accept(() -> candidates.remove(number));
    }

    /** Reads the notes in time, before a listener may write this payload. */
    void makeRoomFor(String json) {
        if (unreadCharacters > MAX_UNREAD_CHARACTERS) {
            pairUnlessFailed();
        }
        unreadCharacters += json.length() + NOTE_OVERHEAD;
    }

    /** A failed transaction writes no row, but an event that reports the failure must still reach its listeners. */
    private void pairUnlessFailed() {
        try {
            pair();
        } catch (DataAccessException e) {
            if (!(e.getCause() instanceof SQLException cause && IN_FAILED_TRANSACTION.equals(cause.getSQLState()))) {
                throw e;
            }
        } catch (TransactionTimedOutException _) {
            // Spring has marked the transaction for rollback.
        }
    }

    /** Marks the publications that SQL has written since the last call as forwarded. Throws for a write that it can neither pair nor tell apart. */
    void pair() {
        unreadCharacters = 0;
        List<Note> notes = query(connection -> NotedEvents.take(connection, names));
        for (Note note : notes) {
            equalTo(note).ifPresentOrElse(this::forward, () -> requireOtherEvent(note));
        }
        if (notes.stream().anyMatch(Note::hasOverflowed)) {
            candidates.values().stream()
                    .map(Candidate::publication)
                    .filter(open -> open.needsRow() && !open.isStated)
                    .findFirst()
                    .ifPresent(open -> {
                        throw Forwarding.failCommit(
                                new IllegalStateException("The application writes more events in SQL than"
                                        + " Tailrace can compare with its publishEvent of " + open.name + "."
                                        + Forwarding.remedyForGuess(open.name)));
                    });
        }
    }

    private void forward(Candidate found) {
        if (found.publication().forward()) {
            candidates.remove(found.number());
            onRollback.accept(found.publication()::undoForward);
            onRollback.accept(() -> candidates.put(found.number(), found));
        }
    }

    /** Keys decide between equal payloads, but a forwarder may spell the key in its own way, as in {@code order-7}. */
    private Optional<Candidate> equalTo(Note note) {
        var digest = Publication.digestOf(note.json());
        List<Candidate> equal = unwritten(note)
                .filter(open -> open.publication().payload.equals(digest))
                .limit(MAX_COMPARED)
                .toList();
        return Stream.concat(equal.stream().filter(open -> open.publication().allowsKey(note.key())), equal.stream())
                .findFirst();
    }

    /** Nothing tells whether a listener has run the SQL. So a row that only adds fields or omits some may be the event's. */
    private void requireOtherEvent(Note note) {
        var digest = Publication.digestOf(note.json());
        if (ofName(note)
                .map(Candidate::publication)
                .anyMatch(late -> late.payload.equals(digest)
                        && late.allowsKey(note.key())
                        && late.isOpen()
                        && !late.needsRow())) {
            throw Forwarding.refuseLateWrite(note.name(), "its SQL would double the event");
        }
        List<String> payloads = unwritten(note)
                .filter(open -> open.publication().allowsKey(note.key()) && !open.publication().isStated)
                .limit(MAX_COMPARED)
                .map(Candidate::json)
                .toList();
        if (!payloads.isEmpty() && agrees(payloads, note.json())) {
            throw Forwarding.refuseGuess(note.name());
        }
    }

    boolean agrees(List<String> payloads, String written) {
        return query(connection -> NotedEvents.anyAgrees(connection, payloads, written));
    }

    private Stream<Candidate> unwritten(Note note) {
        return ofName(note).filter(open -> open.publication().needsRow());
    }

    private Stream<Candidate> ofName(Note note) {
        return candidates.values().stream()
                .filter(open -> open.publication().name.equals(note.name())
                        && open.publication().allowsTenant(note.tenant()));
    }

    private <T> T query(ConnectionCallback<T> statement) {
        return Objects.requireNonNull(jdbc.execute(statement));
    }
}
