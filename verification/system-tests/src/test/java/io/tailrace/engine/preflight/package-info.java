/** Gives the simulation access to the engine's package-private start-up checks. */
@NullMarked
package io.tailrace.engine.preflight;

import org.jspecify.annotations.NullMarked;
