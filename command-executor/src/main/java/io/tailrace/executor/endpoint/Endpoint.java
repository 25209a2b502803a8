package io.tailrace.executor.endpoint;

/** The HTTP server behind one or more webhooks. It learns what becomes of each request. Thread-safe. */
public final class Endpoint {

    /** What a request tells about the server, whatever it means for its row. */
    public enum Outcome {
        /** A status of 2xx. */
        ACCEPTED,
        /** The application has answered with another status, such as 400 or 500. */
        ANSWERED,
        /** The server has asked for a pause, with 429 or 503. */
        BUSY,
        /** Tailrace or a proxy has given up waiting, so the request may still run. */
        TIMED_OUT,
        /** The request has not reached the application: no connection, or a proxy's early 502. */
        UNREACHABLE
    }

    /** One request. Only the thread that sends it uses it. */
    public final class Request {

        private boolean hasEnded;

        private Request() {}

        /** Call it as soon as the outcome is known, because its time counts. Only the first call has an effect. */
        public void end(Outcome outcome) {
            if (!hasEnded) {
                hasEnded = true;
                onEnd(outcome);
            }
        }
    }

    private final String origin;
    private long accepted;

    Endpoint(String origin) {
        this.origin = origin;
    }

    /** Returns the scheme, host and port, which hold no secret. */
    public String origin() {
        return origin;
    }

    /**
     * Call it just before a request is sent. A request that tells nothing, such as an interrupted one, need not be ended.
     *
     * @param name the row's name
     */
    public Request begin(String name) {
        return new Request();
    }

    /** Returns how many requests the server has accepted from this executor, for any webhook. */
    public synchronized long accepted() {
        return accepted;
    }

    private synchronized void onEnd(Outcome outcome) {
        if (outcome == Outcome.ACCEPTED) {
            accepted++;
        }
    }
}
