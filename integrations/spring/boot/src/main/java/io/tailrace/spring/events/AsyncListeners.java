package io.tailrace.spring.events;

import io.tailrace.client.OutboxHook;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the publications of one name with the equal events that its {@code @Async} listener methods build by hand. Spring
 * does not say which event such a thread has received, but its stack shows the method. Thread-safe.
 */
public final class AsyncListeners {
    static final String CALLER = "org.springframework.aop.interceptor.AsyncExecutionInterceptor";

    private static final int MAX_EQUAL_PUBLICATIONS = 64;
    private static final Map<String, AsyncListeners> BY_NAME = new ConcurrentHashMap<>();

    /** Spring's ids of all listener methods, such as {@code shop.Orders.on(shop.Placed)}. */
    private final Set<String> methods = ConcurrentHashMap.newKeySet();

    /** By payload, the newest first. An entry ends with its newest event, which a waiting listener keeps alive. */
    private final Map<UUID, Deque<WeakReference<Publication>>> publications = new WeakHashMap<>();

    private AsyncListeners() {}

    static void register(String name, String listenerId) {
        BY_NAME.computeIfAbsent(name, _ -> new AsyncListeners()).methods.add(listenerId);
    }

    static void published(Publication publication) {
        of(publication.name).ifPresent(listeners -> listeners.add(publication));
    }

    /** The listener's write is this event's only row, so it must not be paired with an earlier, equal event. */
    public static void publishedWithoutRow(String name) {
        of(name).ifPresent(AsyncListeners::clear);
    }

    static Optional<Publication> forward(OutboxHook.View event, @Nullable String tenant) {
        return of(event.name()).flatMap(listeners -> listeners.pair(event, tenant));
    }

    private static Optional<AsyncListeners> of(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    private Optional<Publication> pair(OutboxHook.View event, @Nullable String tenant) {
        List<Publication> equal = withPayload(Publication.digestOf(event.json()));
        if (equal.isEmpty() || !isRunning()) {
            return Optional.empty();
        }
        // A listener that follows one commit must not take the row of an equal event whose transaction is still open.
        List<Publication> writtenFirst = Stream.concat(equal.stream().filter(each -> !each.needsRow()), equal.stream())
                .toList();
        for (Publication publication : writtenFirst) {
            if (publication.allowsType(event)
                    && publication.allowsKey(event.key())
                    && publication.allowsTenant(tenant)
                    && publication.forward()) {
                return Optional.of(publication);
            }
        }
        return Optional.empty();
    }

    private synchronized void add(Publication publication) {
        // A put alone would keep the older event's key.
        Deque<WeakReference<Publication>> equal =
                Objects.requireNonNullElseGet(publications.remove(publication.payload), () -> new ArrayDeque<>(1));
        equal.push(new WeakReference<>(publication));
        if (equal.size() > MAX_EQUAL_PUBLICATIONS) {
            equal.removeLast();
        }
        publications.put(publication.payload, equal);
    }

    private synchronized void clear() {
        publications.clear();
    }

    private synchronized List<Publication> withPayload(UUID payload) {
        Deque<WeakReference<Publication>> equal = publications.get(payload);
        return equal == null
                ? List.of()
                : equal.stream()
                        .flatMap(each -> Optional.ofNullable(each.get()).stream())
                        .toList();
    }

    /** A multicast on the way would mean that the listener was called directly, for which {@link Deliveries} is exact. */
    private boolean isRunning() {
        List<StackWalker.StackFrame> frames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(Stream::toList);
        return frames.stream().anyMatch(frame -> frame.getClassName().equals(CALLER))
                && frames.stream().noneMatch(frame -> frame.getMethodName().equals("multicastEvent"))
                && frames.stream().anyMatch(this::isListener);
    }

    private boolean isListener(StackWalker.StackFrame frame) {
        String start = frame.getClassName() + "." + frame.getMethodName() + "(";
        // The method's type loads its parameters' classes, which other methods may lack.
        return methods.stream().anyMatch(id -> id.startsWith(start))
                && methods.contains(frame.getMethodType().parameterList().stream()
                        .map(Class::getName)
                        .collect(Collectors.joining(",", start, ")")));
    }
}
