package io.tailrace.proof.deployments;

/** A handler of one event name. It stays the same handler when it moves to another subscription. */
record Handler(int id, String event, Beginning beginning) {

    /** The first event that Tailrace owes a handler. */
    enum Beginning {
        /** The first of all, because the handler comes with a new subscription. */
        RETAINED,
        /** The first one after an executor with the handler has started. */
        START,
        /** The first one after its subscription has run under its new name. */
        RENAME
    }

    @Override
    public String toString() {
        return "handler %d of %s".formatted(id, event);
    }
}
