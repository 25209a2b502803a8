package io.tailrace.operations.deadletter;

import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.Reason;
import io.tailrace.operations.RowState;
import io.tailrace.operations.ShellText;
import java.util.List;

/** What an operator does about a dead letter. {@code status}, {@code trace} and the console share these texts. */
public enum Remedy {
    FIX_CAUSE("Fix the cause and replay, or discard what is no longer needed."),
    ADD_ROUTE("No route matches the event. Add a rule to router.routes, then replay the event."),
    CORRECT_CONTRACT("If the contract is wrong, correct the contract, run tailrace contracts publish if the topic is"
            + " encoded, restart the routers, then replay the event. If the payload is wrong, insert a corrected row,"
            + " then discard the dead letter by its id."),
    CORRECT_PAYLOAD("The payload does not fit the handler. Fix the handler, then replay the row. If the payload is"
            + " wrong, add --payload-file with a corrected one."),
    CORRECT_ANSWER("The handler's call succeeded, but the database refused the rows of its answer. Fix the cause, then"
            + " replay the command, which calls again with the same id. A discard would lose the outcome of the call."),
    DEPLOY_HANDLER("No executor had a handler for this name. Deploy the handler, then replay the row."),
    /** For events that were set aside. */
    DEPLOY_OR_END("No running executor had a handler for this name, so its events were set aside, and their keys have"
            + " gone on. Deploy the handler, then replay them. If the handler was removed for good, end its pattern"
            + " instead, which gives them up."),
    RAISE_LIMITS("Raise topics.max-message-bytes and the size limits of the topics, then replay the event."),
    REPLAY_FROM_TABLE("Replay the command. The handler then gets the payload from the command table."),
    REPLAY_OVERFLOW("The row is healthy. An earlier release gave it up because too many rows waited, so replay it."),
    FIND_ROW("The row or its payload was not found. Replay the row. If it dies again for this reason and you cannot"
            + " restore it, discard the dead letter by its id."),
    /** A replay runs a command that is valid by now and refuses any other, so it is safe where a discard is not. */
    CORRECT_COMMAND("If the command's name or headers are invalid, correct them in its table, then replay it."
            + " Or insert a corrected row, then discard the dead letter by its id."),
    REPLACE_ROW("The row is invalid, so a replay cannot fix it. Insert a corrected row, then discard the dead letter"
            + " by its id."),
    /** For a received record that gave no event. */
    READ_AGAIN("An unreadable record cannot be replayed. If the inbound's event-name is wrong, correct it and go back"
            + " with tailrace subscriptions seek. In any case, discard the dead letter by its id.");

    private final String text;

    Remedy(String text) {
        this.text = text;
    }

    public static Remedy of(DeadLetter letter) {
        if (letter.isSetAside()) {
            return DEPLOY_OR_END;
        }
        return letter.isControlRecord()
                ? REPLACE_ROW
                : of(letter.channel(), letter.name(), letter.reason(), letter.isInvalidRow());
    }

    /**
     * For a row whose dead letter was not read.
     *
     * @param reason as it is stored; an unknown one gets the general advice
     */
    public static Remedy of(String channel, String name, String reason) {
        // An event that has reached a subscription was valid at its capture, so its replay is accepted.
        boolean isInvalid = Reason.of(reason)
                .filter(Reason::isInvalidRow)
                .filter(known -> known != Reason.MALFORMED || !Topics.isSubscriptionName(channel))
                .isPresent();
        return of(channel, name, reason, isInvalid);
    }

    private static Remedy of(String channel, String name, String reason, boolean isInvalid) {
        if (isInvalid && channel.equals(Topics.COMMANDS)) {
            return CORRECT_COMMAND;
        }
        if (isInvalid) {
            return name.equals(Received.UNREADABLE_NAME) ? READ_AGAIN : REPLACE_ROW;
        }
        return switch (Reason.of(reason).orElse(Reason.REJECTED)) {
            case NO_ROUTE -> ADD_ROUTE;
            case CONTRACT_VIOLATED -> CORRECT_CONTRACT;
            case PAYLOAD_UNREADABLE -> CORRECT_PAYLOAD;
            case HANDLER_MISSING -> DEPLOY_HANDLER;
            case TOO_LARGE -> channel.equals(Topics.COMMANDS) ? REPLAY_FROM_TABLE : RAISE_LIMITS;
            case LANE_OVERFLOW -> REPLAY_OVERFLOW;
            case ROW_GONE -> FIND_ROW;
            case ANSWER_REFUSED -> CORRECT_ANSWER;
            case RETRIES_EXHAUSTED, REJECTED, TIMER_ERROR, MALFORMED, NAME_INVALID, VERSION_MISMATCH -> FIX_CAUSE;
        };
    }

    /** The command that ends the pattern which takes an event, for {@link #DEPLOY_OR_END}. */
    public static String endPattern(String subscription, String eventName) {
        return ShellText.commandLine(List.of(
                "subscriptions",
                ControlAction.FORGET.text(),
                subscription,
                "--pattern=" + eventName,
                "--why=handler-removed"));
    }

    /** Whether a replay cannot help. */
    public boolean isDiscard() {
        return this == REPLACE_ROW || this == READ_AGAIN;
    }

    public String text() {
        return text;
    }

    /** The text for a dead letter that stops its key. */
    public String textOfStop() {
        return this == FIX_CAUSE
                ? RowState.STOPPED.remedy()
                : "Later rows wait behind a dead letter. " + text + " The later rows follow in order.";
    }
}
