package io.tailrace.executor.endpoint;

import io.tailrace.contract.name.BoundedCache;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * The HTTP server behind one or more webhooks. It learns what becomes of each request, and gives a row a place in its
 * {@link Window} before the row is claimed.
 *
 * <p>Thread-safe. Channels call it under their own locks, so it never takes one of those.
 */
public final class Endpoint {

    /** A pattern can match any number of names. */
    private static final int MAX_NAMES = 10_000;

    /** Requests that are sent within this time of each other may reach the server in either order. */
    private static final long SAME_TIME = Duration.ofMillis(100).toNanos();

    /**
     * A full server accepts each of several names within this time. It is no longer, because an application that has gone
     * down slows the others at its address for as long.
     */
    private static final long RECENTLY = Duration.ofSeconds(30).toNanos();

    /** What a request tells about the server, whatever it means for its row. */
    public enum Outcome {
        /** A status of 2xx. */
        ACCEPTED,
        /** Another status, such as 400 or 500, or any other end that tells nothing about the server's load. */
        ANSWERED,
        /** The server has asked for a pause, with 429 or 503. */
        BUSY,
        /** Tailrace or a proxy has given up waiting, so the request may still run. */
        TIMED_OUT,
        /** The request has not reached the application: no connection, or a proxy's early 502. */
        UNREACHABLE
    }

    /** The rows of a name that can have a place. */
    public enum Offer {
        ANY_ROW,
        /** Those of a tenant with nothing running, which get a spare place. */
        IDLE_FLOW,
        NONE
    }

    /**
     * A channel that sends requests.
     *
     * @param channel {@code commands}, or the name of a subscription
     * @param wake makes the channel ask for a place again. It must neither block nor take the channel's lock
     */
    public record Sender(String channel, Runnable wake) {}

    /** One request. Only the thread that sends it uses it. */
    public final class Request {

        private final RequestDurations pace;
        private final long sentAt = nanoTime.getAsLong();
        private final int generation = window.generation();
        private final long number = ++sent;
        private boolean hasEnded;

        private Request(RequestDurations pace) {
            this.pace = pace;
        }

        /** Returns its position among the endpoint's requests, in the order in which they were sent, from 1. */
        public long number() {
            return number;
        }

        /** Call it as soon as the outcome is known, because its time counts. A second call does nothing. */
        public void end(Outcome outcome) {
            onEnd(this, outcome);
        }
    }

    private record Name(String channel, String name) {}

    private final String origin;
    private final LongSupplier nanoTime;
    private final BoundedCache<Name, RequestDurations> paces = new BoundedCache<>(MAX_NAMES);
    private final Window window = new Window();
    private final WindowOccupancy places = new WindowOccupancy();
    private final WaitingChannels waiting;

    /** Oldest first. */
    private final Deque<Request> unanswered = new ArrayDeque<>();

    private long lastAcceptedAt;
    private long sent;
    private long latestAccepted;
    private int running;

    Endpoint(String origin, LongSupplier nanoTime) {
        this.origin = origin;
        this.nanoTime = nanoTime;
        this.waiting = new WaitingChannels(origin, nanoTime.getAsLong());
    }

    /** Returns the scheme, host and port, which hold no secret. */
    public String origin() {
        return origin;
    }

    /** Asks for a place for a waiting row. A channel that gets none must ask again every 50 ms to keep its turn. */
    public synchronized Offer offer(Sender sender, String name) {
        long now = nanoTime.getAsLong();
        Sender first = waiting.first(now);
        if (places.used(now) < window.size() && (first == null || first.equals(sender))) {
            waiting.remove(sender);
            return Offer.ANY_ROW;
        }
        Offer offer = places.beyondWindow(paceOf(sender.channel(), name), now);
        if (offer != Offer.ANY_ROW) {
            waiting.add(sender, window.size(), now);
            if (places.used(now) >= window.size()) {
                window.onRefusal();
            }
        }
        return offer;
    }

    /** Takes the place of an offer. Returns the action that frees it, which must run once. */
    public synchronized Runnable take(Sender sender, String name, Offer offer) {
        long now = nanoTime.getAsLong();
        WindowOccupancy.Place place = places.take(paceOf(sender.channel(), name), offer == Offer.IDLE_FLOW, now);
        running++;
        wakeNext(sender, now);
        return () -> free(sender, place);
    }

    private synchronized void free(Sender sender, WindowOccupancy.Place place) {
        long now = nanoTime.getAsLong();
        places.free(place);
        running--;
        if (place.isWhole()) {
            waiting.onFreed(sender, now - place.since);
        }
        waiting.review(running == 0, now);
        wakeNext(sender, now);
    }

    /** The caller asks again by itself. */
    private void wakeNext(Sender caller, long now) {
        Sender first = waiting.first(now);
        if (first != null && !first.equals(caller) && places.used(now) < window.size()) {
            first.wake().run();
        }
    }

    /**
     * Call it just before a request is sent. Until the request is ended, later answers count as overtaking it.
     *
     * @param channel {@code commands}, or the name of a subscription
     * @param name the row's name
     */
    public synchronized Request begin(String channel, String name) {
        Request request = new Request(paceOf(channel, name));
        unanswered.addLast(request);
        while (request.sentAt - unanswered.getFirst().sentAt > WindowOccupancy.STAY) {
            unanswered.removeFirst();
        }
        return request;
    }

    private synchronized void onEnd(Request request, Outcome outcome) {
        if (request.hasEnded) {
            return;
        }
        request.hasEnded = true;
        unanswered.remove(request);
        boolean isOfRound = request.generation == window.generation();
        if (outcome == Outcome.ACCEPTED) {
            lastAcceptedAt = nanoTime.getAsLong();
            long nanos = lastAcceptedAt - request.sentAt;
            if (isOfRound) {
                window.onAccepted(request.pace, nanos, overtakenBy(request));
            }
            request.pace.record(nanos);
            request.pace.acceptedAt = OptionalLong.of(lastAcceptedAt);
            latestAccepted = Math.max(latestAccepted, request.number);
        } else if (isOfRound && showsOverload(request, outcome)) {
            window.onOverload();
        }
    }

    private boolean showsOverload(Request request, Outcome outcome) {
        return switch (outcome) {
            case TIMED_OUT -> true;
            // A name that was not accepted recently fails for a reason of its own, such as not being deployed.
            // The time counts back from the last accepted request, because long jobs are accepted only rarely.
            case BUSY, UNREACHABLE -> request.pace.acceptedAt.stream().anyMatch(at -> lastAcceptedAt - at <= RECENTLY);
            // The time of an error tells nothing, because the work may not have been done.
            case ACCEPTED, ANSWERED -> false;
        };
    }

    private int overtakenBy(Request request) {
        return (int) unanswered.stream()
                .takeWhile(other -> request.sentAt - other.sentAt > SAME_TIME)
                .count();
    }

    private RequestDurations paceOf(String channel, String name) {
        return paces.get(new Name(channel, name), _ -> new RequestDurations());
    }

    /** Returns how many requests this executor has sent, for any webhook. */
    public synchronized long sent() {
        return sent;
    }

    /** Returns the highest {@linkplain Request#number number} of an accepted request, or 0. */
    public synchronized long latestAccepted() {
        return latestAccepted;
    }

    /** Returns the number of places. */
    public synchronized int window() {
        return window.size();
    }

    /** Returns how many rows have a turn. Quick and very long ones make that more than the window. */
    public synchronized int running() {
        return running;
    }

    /** Returns whether rows wait for a place. */
    public synchronized boolean hasWaitingRows() {
        return waiting.first(nanoTime.getAsLong()) != null;
    }
}
