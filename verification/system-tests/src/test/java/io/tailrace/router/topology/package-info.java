/** Runs the router's package-private topology for the simulation, with simulated stores and destinations. */
@NullMarked
package io.tailrace.router.topology;

import org.jspecify.annotations.NullMarked;
