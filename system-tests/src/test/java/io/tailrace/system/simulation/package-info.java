/**
 * Plays random histories against the router's real topology, the real SQL functions and the engine's own position logic, in one thread and in simulated
 * time, and checks that no promise is broken.
 *
 * <pre>
 *  Application, Things ──► Database ──► Engine ──► raw topics ──► SimulatedRouter ──► due, redelivery ──► Executor
 *                             ▲  functions, log       ResumeCursor   ▲  topology, stores                       │
 *                             └───────── claims and stamps ──────────│───────────────────────────────────────┤
 *                                                                    └──────────── answers (retry topic) ◄────┘
 * </pre>
 *
 * <h2>Steps</h2>
 *
 * {@link io.tailrace.system.simulation.Step} lists them: what applications and operators do, how far each part comes, crashes between and within
 * transactions, an old state directory that is used again, a failover that loses the last commits, clocks that are set, limits that are lowered, destinations
 * that are down, records that a broker refuses, routes that are reloaded, an altered publication, new partitions of the outbox
 * and of a subscription's topic.
 * {@link io.tailrace.system.simulation.Histories} draws them by a seed; each history takes only some kinds.
 *
 * <p>Not played: partitions added to Tailrace's own topics (there is one router task), the engine's recovery itself, and a failover that loses the
 * completion of an event.
 *
 * <h2>Model</h2>
 *
 * A {@link io.tailrace.system.simulation.Row} knows what was wanted of it: what its runs come to, whether it was cancelled, and whether somebody has moved it. A
 * failover takes the model back with the database.
 *
 * <h2>What is checked</h2>
 *
 * Each history ends in {@link io.tailrace.system.simulation.Healing}: all faults are over, dead rows are requeued, and time goes on. Then
 *
 * <ul>
 *   <li>every row that is due is done, four hours after the last fault at the latest: nothing lost, no key stuck. After a failover an event may take a day more;
 *   <li>no row is done twice, every event follows the routes in force, and every dead command has a dead letter;
 *   <li>rows of one key that nobody has moved are done in the order in which they committed;
 *   <li>a row has used no more attempts than its own failures, and none is dead that never failed;
 *   <li>the router has not died of the same record again and again;
 *   <li>nothing is left in the router's stores of rows that wait, nor among the dead letters.
 * </ul>
 *
 * <h2>When a history fails</h2>
 *
 * {@link io.tailrace.system.simulation.SimulationTest} prints its seed and the shortest history that breaks the same promise, as text. That text is a test:
 * {@link io.tailrace.system.simulation.KnownHistoriesTest} keeps those that were found.
 *
 * <p>The profile {@code ci} plays the same seeds, and a seed always has the same result: ids, jitter and clocks depend on the history alone. The profile
 * {@code long} also plays random seeds:
 *
 * <pre>
 * mvn test -Plong -pl system-tests -am -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false -Dsimulation.time=PT3H
 * </pre>
 */
@NullMarked
package io.tailrace.system.simulation;

import org.jspecify.annotations.NullMarked;
