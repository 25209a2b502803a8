/**
 * Runs random fault scenarios in one thread and in simulated time, and checks the delivery guarantees. The router's
 * topology, the SQL functions and the engine's position logic are the production code.
 *
 * <pre>
 * application ──► database ──► engine ──► router ──► executor
 *                    ▲                      ▲           │
 *                    │                      └─ replies ─┤
 *                    └──────── claims and stamps ───────┘
 * </pre>
 *
 * <h2>Steps</h2>
 *
 * {@link io.tailrace.system.simulation.SimulationStep} lists the actions and faults: inserts, limits,
 * partial progress, crashes, stale state directories, failovers, clock skew, lowered limits, unavailable destinations,
 * rejected records, violated contracts, a failing registry, reloaded routes, altered publications and added partitions.
 * {@link io.tailrace.system.simulation.Intervention} adds what people do meanwhile. For each seed, {@link
 * io.tailrace.system.simulation.ScenarioGenerator} picks a few kinds of both.
 *
 * <p>Not simulated: the engine's recovery itself, and a failover that loses the completion of an event. Of
 * {@code topics grow} and {@code topics move}, only the split of the router's state is the production code.
 *
 * <h2>Model</h2>
 *
 * A {@link io.tailrace.system.simulation.ModelRow} holds a row's scripted outcomes and whether it was cancelled or
 * reordered. A failover rolls the model back together with the database.
 *
 * <h2>Guarantees</h2>
 *
 * After the last step, {@link io.tailrace.system.simulation.ScenarioFinisher} clears all faults, replays dead letters
 * and advances time. The simulation checks that:
 *
 * <ul>
 *   <li>every due row finishes within four hours of the last fault; after a failover an event may take a day longer;
 *   <li>keys move again without upkeep, unless a step has changed table, stores or clock behind the router's back;
 *   <li>no row is processed twice, every event follows the current routes and its contract, and every dead command has a dead letter;
 *   <li>the rows of a key finish in the order in which they fell due, unless they were legitimately reordered;
 *   <li>no row uses more attempts than it had failures, or becomes a dead letter without a failure;
 *   <li>a command whose cancellation was requested is not retried, and does not become a dead letter;
 *   <li>the last change of an entity is seen by a run of its deduplicated command;
 *   <li>the router does not crash repeatedly on the same record;
 *   <li>no row runs after its erasure;
 *   <li>no waiting rows or dead letters remain.
 * </ul>
 *
 * <h2>When a scenario fails</h2>
 *
 * {@link io.tailrace.system.simulation.SimulationTest} prints the seed and the shortest scenario that violates the
 * same guarantee. Add that text to {@code regression-scenarios.txt}, which
 * {@link io.tailrace.system.simulation.RegressionScenariosTest} runs.
 *
 * <p>The profile {@code ci} runs fixed seeds. A seed always gives the same result, because ids, jitter and clocks
 * depend only on the scenario. The profile {@code long} runs more seeds. To explore, choose a first seed and a time:
 *
 * <pre>
 * mvn test -Plong -pl verification/system-tests -am -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false -Dtailrace.seed=1000000 -Dsimulation.time=PT3H
 * </pre>
 */
@NullMarked
package io.tailrace.system.simulation;

import org.jspecify.annotations.NullMarked;
