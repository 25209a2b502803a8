package io.tailrace.operations;

import java.util.List;
import java.util.Locale;

/**
 * The state of an event or command in one channel, under the word that every verb and the console use for it. {@code
 * work.StateSql} derives the state of a row in a table, and {@code docs/concepts/lifecycle.md} explains each one.
 */
public enum RowState {
    UNKNOWN("State unknown"),
    UNROUTED("Waits for the router"),
    UNDELIVERABLE("Waits for its destination topic"),
    PASSED("Has left the router; no audit copy was found"),
    DELIVERED("Delivered"),
    UNRECORDED("No inbox row: not handled yet, or purged"),
    /** A subscription's event that was discarded or has expired in the channel of events. */
    UNSENT("Never sent: the event was given up"),
    SKIPPED("Skipped: a different event has its id"),
    DUE("Due"),
    RUNNING("Running"),
    SCHEDULED("Scheduled"),
    RETRYING("Waits for a retry"),
    BLOCKED("Waits behind an earlier row"),
    LIMITED("Waits for a limit"),
    PAUSED("Its name is paused"),
    COMPLETED("Completed"),
    DEAD("Dead letter"),
    STOPPED("Dead letter that stops its key"),
    EXPIRED("Never delivered: its dead letter has expired"),
    /** Only a trace tells this state from {@link #CANCELLED} and {@link #PASSED}, because only Kafka records a discard. */
    DISCARDED("Discarded"),
    CANCELLED("Cancelled");

    /** The states of a row whose column {@code status} is {@code PENDING}. */
    public static final List<RowState> PENDING = List.of(DUE, RUNNING, SCHEDULED, RETRYING, BLOCKED, LIMITED, PAUSED);

    /** The states of a row with any other status. */
    public static final List<RowState> FINISHED = List.of(COMPLETED, DEAD, STOPPED, CANCELLED);

    /** Replaces the {@link #remedy} of a row that is {@link #UNDELIVERABLE} because its schema has no id. */
    public static final String SCHEMA_REMEDY = "The schema is not registered, or the router cannot reach the registry."
            + " Publish the contracts, or restore the registry. The events follow at their next retry.";

    private final String description;

    RowState(String description) {
        this.description = description;
    }

    /** Whether the row will go on without a replay, from a table or from the router's store. */
    public boolean isPending() {
        return PENDING.contains(this) || this == UNDELIVERABLE;
    }

    public boolean isDead() {
        return this == STOPPED || this == DEAD;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public String description() {
        return description;
    }

    /** Says what an operator can do about a row that is stuck in this state; empty for a state that is never stuck. */
    public String remedy() {
        return switch (this) {
            case STOPPED ->
                "Later rows wait behind a dead letter. Fix its cause, then replay it. The later rows follow in order.";
            case DEAD -> "The row will not be retried automatically. Fix the" + " cause, then replay the row.";
            case UNDELIVERABLE ->
                "The topic is missing, or the router cannot write to it. Create the topic, grant the"
                        + " router write access, or correct the route. The events follow at their next retry.";
            case PAUSED ->
                "The row runs when the pause ends. See who or what paused the name, and why."
                        + " If the name has no handler, deploy the handler, or check the name's spelling.";
            case RETRYING -> "The row will be retried automatically.";
            case LIMITED ->
                "The row runs when the rate limit or concurrency limit allows. If that takes too"
                        + " long, raise the limit.";
            case BLOCKED -> "The row waits for an earlier row of its ordering key.";
            case UNROUTED -> "No router has read the event yet. Check that a router is running and keeps up.";
            case UNKNOWN -> "The row was not found in Kafka. Check that the engine is running and keeps up.";
            case UNRECORDED ->
                "Unless the subscription is newer than the event, check that its executor runs and keeps up.";
            case RUNNING ->
                "The row became due over a minute ago, and is running now. If the row does not finish,"
                        + " check what its handler is waiting for. If a webhook's job has ended, tailrace end-lease frees the row.";
            case DUE -> "The row has been due for over a minute. Check that all parts are running and keep up.";
            case SCHEDULED, PASSED, DELIVERED, UNSENT, SKIPPED, COMPLETED, EXPIRED, DISCARDED, CANCELLED -> "";
        };
    }
}
