package io.tailrace.proof.child;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.engine.CdcEngine;
import java.time.Clock;

/** Main class of a child JVM that runs the engine, mostly with default settings. Arguments: {@link ChildSettings#arguments}. */
public final class EngineMain {

    private EngineMain() {}

    /** Runs until the JVM is killed or the engine fails. */
    public static void main(String[] arguments) {
        ParentChannel parent = ParentChannel.open();
        CdcEngine engine = new CdcEngine(
                ChildSettings.parse(arguments).config(), new SimpleMeterRegistry(), Clock.systemUTC(), parent);
        Daemons.start("proof-start", engine::start);
        ParentChannel.reportHealth(engine, 5, health -> {
            // A starting engine gives details only once it has a stream to search.
            boolean searching =
                    health.state() == Health.State.STARTING && !health.detail().isEmpty();
            return searching ? ParentChannel.SEARCHING : health.state().name();
        });
    }
}
