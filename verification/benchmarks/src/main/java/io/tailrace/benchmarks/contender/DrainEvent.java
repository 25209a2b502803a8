package io.tailrace.benchmarks.contender;

import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

/** A Java Flight Recorder event that marks a benchmark's measured interval and carries its result. */
@Name(DrainEvent.NAME)
@Label("Drain")
@Category("Tailrace")
@Description("From the first delivered row to the last")
@StackTrace(false)
public final class DrainEvent extends Event {

    public static final String NAME = "io.tailrace.benchmarks.Drain";

    /** The name of the field that holds {@link ResourceUsage} as JSON. */
    public static final String MEASURED = "measured";

    @Label("Measured")
    String measured = "";
}
