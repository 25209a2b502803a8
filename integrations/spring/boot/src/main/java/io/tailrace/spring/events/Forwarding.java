package io.tailrace.spring.events;

import io.tailrace.client.OutboxHook;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Pairs the application's own writes with its calls of {@code publishEvent}. Within a transaction, equal events are a
 * pair. Beyond it only the same object counts, because an equal one may be a new event. A listener's write that only
 * resembles its event is refused, because a guess would either lose a row or double one. Thread-safe.
 */
public final class Forwarding implements OutboxHook.Observer {
    /** A constant may be published without end, and is never collected. */
    private static final int MAX_PUBLICATIONS_OF_AN_OBJECT = 64;

    /** The classes through which Spring calls a listener at once, in a phase of a transaction, or asynchronously. */
    private static final Set<String> LISTENER_CALLERS = Set.of(
            "org.springframework.context.event.SimpleApplicationEventMulticaster",
            "org.springframework.transaction.support.TransactionSynchronizationUtils",
            AsyncListeners.CALLER);

    /** By the published object, and by the JSON texts made from it; the newest first. */
    private static final WeakIdentityMap<List<Publication>> PUBLISHED = new WeakIdentityMap<>();

    private static final WeakIdentityMap<Boolean> WITH_ROW = new WeakIdentityMap<>();

    /** The objects that the application has written itself. True until a {@code publishEvent} or a rollback follows. */
    private static final WeakIdentityMap<AtomicBoolean> WRITTEN = new WeakIdentityMap<>();

    private static final ClassValue<Optional<String>> NAMES = new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
            return Optional.ofNullable(AnnotationUtils.findAnnotation(type, TailraceEvent.class))
                    .map(TailraceEvent::value)
                    .or(() -> Optional.ofNullable(AnnotationUtils.findAnnotation(type, TailraceCommand.class))
                            .map(TailraceCommand::value));
        }
    };

    /** Returns the name of the event or command that a class or one of its supertypes declares. */
    public static @Nullable String nameOf(Class<?> type) {
        return NAMES.get(type).orElse(null);
    }

    /** Returns the sentences that end a message about an event of which Tailrace cannot tell whether it is forwarded. */
    public static String remedyForGuess(String name) {
        return " If publishEvent is to write no row for it, add " + name + " to tailrace.forwarded-events."
                + " If every publishEvent is to have its row, set tailrace.application-events=true.";
    }

    /**
     * Keeps the current transaction from committing, and returns the cause for the caller to throw. A multicaster's error
     * handler may swallow that exception.
     */
    public static RuntimeException failCommit(RuntimeException cause) {
        PendingEvents.failCommit(cause);
        return cause;
    }

    static RuntimeException refuseGuess(String name) {
        return failCommit(new IllegalStateException("The application writes " + name
                + " beside publishEvent with a similar payload, and Tailrace cannot tell whether it is the same event."
                + remedyForGuess(name)));
    }

    static RuntimeException refuseLateWrite(String name, String harm) {
        return failCommit(new IllegalStateException(
                "The application forwards %s after publishEvent has written its row, so %s. Add %s to tailrace.forwarded-events."
                        .formatted(name, harm, name)));
    }

    /** Returns true once for each object that the application has written itself, unless that was rolled back. */
    public static boolean takeWrite(Object typed) {
        return WRITTEN.get(typed).map(unpaired -> unpaired.getAndSet(false)).orElse(false);
    }

    /** Returns what takes the write back. */
    static Runnable written(Object typed) {
        AtomicBoolean unpaired = new AtomicBoolean(!mayBeConstant(typed));
        WRITTEN.merge(typed, unpaired, (_, later) -> later);
        return () -> unpaired.set(false);
    }

    /** Lets an event that is built by hand around this very text count as the object. */
    public static void converted(Object payload, String json) {
        PUBLISHED.get(payload).ifPresent(found -> PUBLISHED.merge(json, found, (_, later) -> later));
    }

    /** Returns false for an object that has its row. A handler that passes its event on would otherwise get it for ever. */
    public static boolean needsRow(Object typed) {
        return WITH_ROW.get(typed).isEmpty()
                && PendingEvents.existing()
                        .filter(events -> events.constantsWithRow.contains(typed))
                        .isEmpty();
    }

    static void published(Object typed, Publication publication) {
        PUBLISHED.merge(
                typed,
                List.of(publication),
                (earlier, later) -> Stream.concat(later.stream(), earlier.stream())
                        .limit(MAX_PUBLICATIONS_OF_AN_OBJECT)
                        .toList());
    }

    /** Returns the object's oldest publication that still needs a row, or else its newest unpaired one. */
    static Optional<Publication> publicationOf(Object typed) {
        return PUBLISHED.get(typed).orElse(List.of()).stream()
                .filter(publication -> publication.isOfThisThread() && publication.isOpen())
                .reduce((newer, older) -> older.needsRow() ? older : newer);
    }

    @Override
    public void hasRow(Object typed) {
        if (nameOf(typed.getClass()) == null) {
            return;
        }
        if (mayBeConstant(typed)) {
            PendingEvents.current().ifPresent(events -> events.constantsWithRow.add(typed));
        } else {
            WITH_ROW.merge(typed, true, Boolean::logicalOr);
        }
    }

    @Override
    public Optional<UUID> beforeWrite(OutboxHook.View event) {
        return beforeWrite(event, null);
    }

    @Override
    public Optional<UUID> beforeWrite(OutboxHook.View event, @Nullable String tenant) {
        Optional<PendingEvents> transaction = PendingEvents.current();
        Optional<Publication> paired = transaction
                .flatMap(events -> events.forwardEqual(event, tenant))
                .or(() -> forwardSame(event, tenant))
                .or(() -> forwardDelivered(event, tenant))
                .or(() -> AsyncListeners.forward(event, tenant));
        transaction.ifPresent(
                events -> paired.ifPresentOrElse(events::beforeForward, () -> events.beforeOtherWrite(event, tenant)));
        Optional<UUID> row = paired.flatMap(Publication::writtenRow);
        if (row.isPresent()
                && (event.customized()
                        || (event.key() != null && !paired.orElseThrow().key.equals(Optional.of(event.key()))))) {
            // Otherwise the application's next attempt would write a second row.
            paired.orElseThrow().undoForward();
            throw refuseLateWrite(event.name(), "its own headers, key or id would be lost");
        }
        return row;
    }

    /** Pairs a listener's write with the equal event that the listener has received. */
    private static Optional<Publication> forwardDelivered(OutboxHook.View event, @Nullable String tenant) {
        List<Publication> delivered = Deliveries.current().stream()
                .filter(each -> each.name.equals(event.name()) && each.allowsType(event) && each.allowsTenant(tenant))
                .toList();
        for (Publication publication : delivered) {
            if (publication.payload.equals(Publication.digestOf(event.json())) && publication.forward()) {
                return Optional.of(publication);
            }
        }
        if (delivered.stream().anyMatch(publication -> resembles(event, publication))) {
            throw refuseGuess(event.name());
        }
        return Optional.empty();
    }

    /** A new object of the event's class that contradicts the event may well be the next event of its key. */
    private static boolean resembles(OutboxHook.View event, Publication publication) {
        return publication.allowsKey(event.key())
                && publication.needsRow()
                && !publication.isStated
                && (event.source() == null
                        || PendingEvents.existing()
                                .filter(events -> events.agrees(publication, event))
                                .isPresent());
    }

    private static Optional<Publication> forwardSame(OutboxHook.View event, @Nullable String tenant) {
        Object source = event.source();
        List<Publication> found =
                PUBLISHED.get(source == null ? event.json() : source).orElse(List.of());
        if (found.isEmpty()) {
            return Optional.empty();
        }
        boolean inListener = StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> LISTENER_CALLERS.contains(frame.getClassName())));
        boolean reused = found.size() > 1 || (source != null && mayBeConstant(source));
        for (Publication publication : found) {
            // Outside a listener, an object that is used again is a new event. But a listener may have its own threads.
            boolean isSameEvent = inListener || (publication.isOfThisThread() ? publication.needsRow() : !reused);
            if (isSameEvent
                    && publication.name.equals(event.name())
                    && publication.allowsTenant(tenant)
                    && publication.forward()) {
                return Optional.of(publication);
            }
        }
        return Optional.empty();
    }

    /** One enum constant, or one Kotlin {@code object}, stands for many events. */
    private static boolean mayBeConstant(Object typed) {
        return typed instanceof Enum || ReflectionUtils.findField(typed.getClass(), "INSTANCE") != null;
    }
}
