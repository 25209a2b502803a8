/**
 * The executor's crash test: commands fail, wait, become dead letters and are replayed during kills and outages. The
 * handlers' effects are then compared with the committed commands.
 */
@NullMarked
package io.tailrace.proof.commands;

import org.jspecify.annotations.NullMarked;
