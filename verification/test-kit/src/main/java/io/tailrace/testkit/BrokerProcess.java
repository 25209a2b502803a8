package io.tailrace.testkit;

import io.tailrace.localservers.harness.BrokerJvm;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A broker that a test can kill. It has the embedded broker's settings, without those that tests add for speed. */
public final class BrokerProcess extends BrokerJvm {

    private BrokerProcess(Path data, Map<String, String> settings) {
        super(data, settings, BrokerProcess::child);
    }

    /** Starts a broker with additional settings and waits until it is up. */
    public static BrokerProcess start(Path data, Map<String, String> settings) {
        return new BrokerProcess(data, settings);
    }

    private static ChildJvm child(List<String> arguments) {
        return ChildJvm.of(BrokerJvm.class)
                .heap("512m")
                .arguments(arguments.toArray(String[]::new))
                .start();
    }
}
