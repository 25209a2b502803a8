package io.tailrace.kafka.client;

/** Tells whether this JVM runs under the OpenTelemetry Java agent. */
public final class OpenTelemetryAgent {
    public static final boolean IS_PRESENT = hasAgent();

    private OpenTelemetryAgent() {}

    /** A running agent has added its jar to the bootstrap class loader. */
    private static boolean hasAgent() {
        try {
            Class.forName("io.opentelemetry.javaagent.OpenTelemetryAgent", false, null);
            return true;
        } catch (ClassNotFoundException _) {
            return false;
        }
    }
}
