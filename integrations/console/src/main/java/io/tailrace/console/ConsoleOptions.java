package io.tailrace.console;

/**
 * What the users of a console may do.
 *
 * @param readOnly whether all actions are refused
 * @param showPayloads whether payloads and application headers are shown; configured secrets never are
 */
public record ConsoleOptions(boolean readOnly, boolean showPayloads) {

    public static final ConsoleOptions DEFAULT = new ConsoleOptions(true, false);
}
