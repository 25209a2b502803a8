package io.tailrace.cli.output;

/** The exit codes of the command line. The root command's help lists them too. */
public final class ExitCodes {

    public static final int OK = 0;

    /** The operation failed, for all rows or for some. */
    public static final int FAILED = 1;

    /** The command line is invalid. */
    public static final int USAGE = 2;

    /** The configuration, database or topics do not allow the operation. Nothing was started. */
    public static final int REFUSED = 3;

    private ExitCodes() {}
}
