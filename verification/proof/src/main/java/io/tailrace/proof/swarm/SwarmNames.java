package io.tailrace.proof.swarm;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.operations.rename.SubscriptionRenamer;
import io.tailrace.operations.replay.Replay;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.SwarmMain;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** The current names of the swarm's subscriptions. The ledger goes on using their first names. Not thread-safe. */
final class SwarmNames {

    private static final List<String> SUBSCRIPTIONS = List.of(SwarmMain.SUBSCRIPTION, SwarmMain.HOOKED);
    private static final Duration SESSION_END = Duration.ofMinutes(2);

    private final Testbed testbed;
    private final List<String> formerNames = new ArrayList<>();
    private int renames;

    SwarmNames(Testbed testbed) {
        this.testbed = testbed;
    }

    int renames() {
        return renames;
    }

    String of(String subscription) {
        return SwarmMain.renamed(subscription, renames);
    }

    TailraceConfig config() {
        return SwarmMain.config(testbed.childSettings(), renames);
    }

    List<String> channels() {
        return List.of(Topics.COMMANDS, of(SwarmMain.SUBSCRIPTION), of(SwarmMain.HOOKED));
    }

    List<String> allChannels() {
        List<String> all = new ArrayList<>(channels());
        all.addAll(formerNames);
        return all;
    }

    /** Renames both subscriptions, once their killed executors have left the groups. */
    void rename(Supplier<Replay.OperatorRequest> request) {
        TailraceConfig next = SwarmMain.config(testbed.childSettings(), renames + 1);
        for (String subscription : SUBSCRIPTIONS) {
            String from = of(subscription);
            String group = next.namespace().executorGroup(from, next.source().name());
            Wait.until(SESSION_END, 200, () -> testbed.members(group).isEmpty());
            new SubscriptionRenamer(
                            next, from, SwarmMain.renamed(subscription, renames + 1), Clock.systemUTC(), testbed::log)
                    .rename(request.get());
            formerNames.add(from);
        }
        renames++;
    }
}
