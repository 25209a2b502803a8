/**
 * The final step of the engine's crash test: compares the rows in the tables with the committed records in the raw
 * topics.
 */
@NullMarked
package io.tailrace.proof.capture;

import org.jspecify.annotations.NullMarked;
