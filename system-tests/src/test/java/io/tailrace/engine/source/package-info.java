/** The engine's pre-flight as the simulation plays it: the publication is read in this package. */
@NullMarked
package io.tailrace.engine.source;

import org.jspecify.annotations.NullMarked;
