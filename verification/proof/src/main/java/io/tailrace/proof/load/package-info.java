/** Generates the load of the crash tests: concurrent transactions of many kinds, with uniquely numbered rows. */
@NullMarked
package io.tailrace.proof.load;

import org.jspecify.annotations.NullMarked;
