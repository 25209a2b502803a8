package io.tailrace.proof.deployments;

import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.deployments.Step.Fate;
import io.tailrace.proof.deployments.Step.Strategy;
import io.tailrace.runtime.Tailrace;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Deploys the releases of one seed under load, and checks every event. Not thread-safe. */
final class SeedRun {

    /** The operator reads {@code status} only when a wait has lasted, and then ever more rarely. */
    private static final Duration FIRST_LOOK = Duration.ofSeconds(3);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** How much a wait demands. */
    private enum Demand {
        /** The events of the subscriptions that lack no handler, and each move. */
        UNHINDERED_EVENTS,
        ALL_EVENTS,
        /** Also that the operator has ended the pattern of each handler that is gone for good. */
        EVERYTHING
    }

    private final Plan plan;
    private final Installation installation;
    private final Load load;
    private final EffectLedger effects;
    private final RouteLedger routes = new RouteLedger();
    private final Fleet routers;
    private final Fleet executors;
    private final Operator operator;

    private Release current;

    /** An executor that waits for the operator's move need not be ready, and the rollout must get past it. */
    private boolean isMoving;

    private long nextLookNanos;
    private long pauseNanos;

    private SeedRun(Plan plan, Installation installation, Load load) {
        this.plan = plan;
        this.installation = installation;
        this.load = load;
        current = plan.first;
        effects = new EffectLedger(plan.events);
        routers = new Fleet(installation, "router", installation::startRouter, Health::isAvailable, Release::route);
        executors = new Fleet(installation, "executor", this::startExecutor, this::isExecutorUp, Release::handlers);
        operator = new Operator(installation, executors, effects);
    }

    static Findings run(Testbed testbed, long seed, int releases, BooleanSupplier cancelled)
            throws IOException, SQLException {
        Plan plan = new Plan(seed, releases);
        try (Installation installation = new Installation(testbed, seed, plan.topics(), cancelled);
                Load load = new Load()) {
            installation.log("starting with " + plan.first.handlers());
            return new SeedRun(plan, installation, load).deployAndCheck(new Findings(seed));
        }
    }

    private Findings deployAndCheck(Findings findings) {
        int routedUntil = 0;
        int deployed = 0;
        try {
            installation.startEngine();
            // This order is the quickest, because no router has to confirm the first subscriptions.
            executors.start(current, 2);
            routers.start(current, 2);
            load.start(installation.sql, plan.events);
            settle(Demand.ALL_EVENTS);
            for (Step step : plan.steps) {
                installation.log("release %d at event %d: %s".formatted(deployed + 1, load.committed(), step.text()));
                deploy(step);
                deployed++;
            }
            // A pattern can be ended only once its events have waited, so the load goes on until then.
            settle(Demand.EVERYTHING);
            load.close();
            routedUntil = load.committed();
            awaitHandlers(Demand.EVERYTHING);
            awaitRouted();
        } catch (Stalled | StartRefused e) {
            load.close();
            findings.violation(Findings.Violation.STALLED, "after %d releases, %s".formatted(deployed, e.getMessage()));
            installation.run("status");
        }
        verify(findings);
        installation.stopParts();
        effects.update(installation.readEffects());
        installation.readArrivals(routes);
        findings.count("releases", deployed);
        findings.count("operatorCommands", operator.commandsRun());
        findings.count("events", load.committed());
        effects.report(findings, load.committed());
        routes.report(findings, routedUntil);
        installation.log(findings.summary());
        return findings;
    }

    private void deploy(Step step) {
        Fate fate = step.fate();
        if (fate == Fate.DEPLOYED_AGAIN) {
            installation.log("first the present release must handle its events, despite the missing handlers");
            settle(Demand.ALL_EVENTS);
            // The replay is printed while the handler is missing.
            operator.attend(current);
        }
        Release old = current;
        Release next = step.applyTo(old);
        step.changes().forEach(change -> announce(change, fate));
        isMoving = step.changes().stream().anyMatch(Change.Move.class::isInstance);
        rollOut(next, step.strategy(), fate);
        if (fate == Fate.ROLLED_BACK || fate == Fate.WITHDRAWN) {
            installation.log("rolling back at event " + load.committed());
            rollOut(old, step.strategy() == Strategy.CANARY ? Strategy.ROLLING_UPDATE : step.strategy(), fate);
        }
        for (Change change : step.changes()) {
            if (fate == Fate.WITHDRAWN && change instanceof Change.Add add) {
                operator.retire(add.handler());
            } else if (fate == Fate.KEPT && change instanceof Change.Remove remove) {
                operator.retire(remove.handler());
            }
        }
    }

    private void announce(Change change, Fate fate) {
        if (change instanceof Change.Move move) {
            effects.noteMove(move.handler());
        } else if (change instanceof Change.Rename rename && fate != Fate.ABORTED) {
            operator.noteRename(rename.from(), rename.to());
        }
    }

    private void rollOut(Release next, Strategy strategy, Fate fate) {
        Release old = current;
        boolean isAborted = fate == Fate.ABORTED;
        current = isAborted ? old : next;
        if (old.route() != next.route()) {
            installation.readArrivals(routes);
            routes.allow(next.route());
            routers.rollOut(old, next, strategy, isAborted, routeObserver(fate));
            awaitRoute(current);
            // Later events are not committed yet, so none can have taken another route before.
            routes.require(current.route(), load.committed() + 1);
        }
        if (!old.handlers().equals(next.handlers())) {
            executors.rollOut(old, next, strategy, isAborted, this::dwell);
            settle(fate == Fate.DEPLOYED_AGAIN ? Demand.ALL_EVENTS : Demand.UNHINDERED_EVENTS);
        }
    }

    /** New routes apply as soon as one router has them, and again when that router returns from an absence. */
    private Fleet.Observer routeObserver(Fate fate) {
        return new Fleet.Observer() {
            @Override
            public void dwell() {
                SeedRun.this.dwell();
            }

            @Override
            public void dwellOn(Release newest) {
                if (fate == Fate.DEPLOYED_AGAIN) {
                    // Routes that were rolled back wait for the last old router.
                    dwell();
                } else {
                    awaitRoute(newest);
                }
            }
        };
    }

    private Tailrace startExecutor(Release release, int number) {
        Tailrace executor = installation.startExecutor(release, number);
        int next = load.committed() + 1;
        for (Handler handler : release.handlers().keySet()) {
            effects.owe(
                    handler,
                    switch (handler.beginning()) {
                        case RETAINED -> 0;
                        case START -> next;
                        case RENAME -> Integer.MAX_VALUE;
                    });
        }
        operator.noteStart(release);
        return executor;
    }

    private boolean isExecutorUp(Health health) {
        return health.isAvailable() || (isMoving && health.state() == Health.State.WAITING);
    }

    /** Lets the load publish each name. */
    private void dwell() {
        int until = load.committed() + plan.events.size() + 1;
        installation.await("the load", () -> load.committed() >= until);
    }

    private void settle(Demand demand) {
        dwell();
        awaitHandlers(demand);
        current.handlers().keySet().forEach(handler -> effects.owe(handler, load.committed() + 1));
    }

    /** Waits until the release's handlers have had the events so far, while the operator attends. */
    private void awaitHandlers(Demand demand) {
        int until = load.committed();
        pauseNanos = FIRST_LOOK.toNanos();
        nextLookNanos = System.nanoTime() + pauseNanos;
        try {
            installation.await("the events before " + until, () -> {
                effects.update(installation.readEffects());
                if (effects.hasDuplicates()) {
                    throw new Stalled("an effect exists twice");
                }
                if (awaited(demand, until).isEmpty()) {
                    return true;
                }
                if (System.nanoTime() - nextLookNanos >= 0) {
                    operator.attend(current);
                    pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE.toNanos());
                    nextLookNanos = System.nanoTime() + pauseNanos;
                }
                return false;
            });
        } catch (Stalled e) {
            List<String> awaited = awaited(demand, until);
            throw awaited.isEmpty() ? e : new Stalled(e.getMessage() + "; " + String.join(", and ", awaited));
        }
    }

    /** Describes what has yet to happen. */
    private List<String> awaited(Demand demand, int until) {
        List<String> awaited = new ArrayList<>();
        current.handlers().forEach((handler, subscription) -> {
            if (effects.hasCaughtUp(handler, until)) {
                operator.noteHome(handler, subscription);
            } else if (operator.awaitsMove(handler, current)) {
                awaited.add("%s has not begun in %s".formatted(handler, subscription));
            } else if (demand != Demand.UNHINDERED_EVENTS || !operator.lacksHandler(subscription, current)) {
                effects.demand(handler, until);
                awaited.add("%s in %s lacks events".formatted(handler, subscription));
            }
        });
        if (demand == Demand.EVERYTHING) {
            operator.patternsToEnd().forEach(handler -> awaited.add("no printed command has ended " + handler));
        }
        return awaited;
    }

    private void awaitRoute(Release release) {
        int since = load.committed();
        installation.await("the events to go to topic " + release.route(), () -> {
            installation.readArrivals(routes);
            return routes.isInEffect(release.route(), since);
        });
    }

    private void awaitRouted() {
        installation.await("the last events to reach a topic", () -> {
            installation.readArrivals(routes);
            return routes.firstMissing() >= load.committed();
        });
    }

    /** The verb shares no code with the proof's own checks, and must agree with them. */
    private void verify(Findings findings) {
        Installation.Output output = installation.run("verify", "--since", "1d");
        if (output.exitCode() != 0 || output.text().lines().noneMatch(line -> line.startsWith("Clean"))) {
            findings.violation(
                    Findings.Violation.VERIFY_NOT_CLEAN, output.text().strip());
        }
    }
}
