package io.tailrace.contract.record;

/**
 * The step at which a row failed, sent in the {@code tailrace-stage} header. The parts pass a received stage on as
 * text, so that one from a newer release reaches the dead letter unchanged.
 */
public enum FailureStage {
    /** The engine found the row malformed or too large, so its record may be incomplete. */
    CAPTURE("capture"),
    /** The router could not read the record's headers. */
    DECODE("decode"),
    /** The record exceeded the size limit of the router, or hit a bug there on arrival. */
    ROUTE("route"),
    /** The router could not accept the row's name, or find a route and a destination that takes it. */
    DECIDE("decide"),
    /** Too many rows or bytes were waiting for the key. */
    LANE("lane"),
    /** The router hit a bug when the row became due. */
    TIMER("timer"),
    /** The record is an action or a reply that the router could not use, and not a row. */
    CONTROL("control"),
    /** An executor reported the failure. */
    HANDLER("handler"),
    /** Only in dead letters of older releases: a subscription's event was to be sent again, and was not found. */
    UPKEEP("upkeep");

    private final String text;

    FailureStage(String text) {
        this.text = text;
    }

    /** The header's value. */
    public String text() {
        return text;
    }

    @Override
    public String toString() {
        return text;
    }
}
