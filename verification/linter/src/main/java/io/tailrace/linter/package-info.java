/** Runs Error Prone and NullAway inside Maven's compiler plugin. */
@NullMarked
package io.tailrace.linter;

import org.jspecify.annotations.NullMarked;
