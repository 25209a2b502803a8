package io.tailrace.testing;

/** An event, command or command run that {@link Found} can filter by name. Its {@code toString} omits the payload. */
public interface Named {

    /** Returns the command or event name. */
    String name();
}
