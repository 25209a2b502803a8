/**
 * The last part of the command proof: rounds in which a seed chooses some features, and what operators do meanwhile.
 * Faults hide where two features meet, and a run that mixes all of them rarely lets two meet undisturbed.
 */
@NullMarked
package io.tailrace.proof.swarm;

import org.jspecify.annotations.NullMarked;
