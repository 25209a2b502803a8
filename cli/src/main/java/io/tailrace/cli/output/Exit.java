package io.tailrace.cli.output;

/** What the process says when it ends; the same list stands in the help of the root command. */
public final class Exit {

    public static final int DONE = 0;

    /** It was tried and did not work, or not for every row. */
    public static final int FAILED = 1;

    /** The command line is wrong. */
    public static final int USAGE = 2;

    /** Configuration, database or topics do not allow it; nothing was begun. */
    public static final int REFUSED = 3;

    private Exit() {}
}
