/** Tests what an operator does to a running pipeline, such as a replay, a pause or a verification. */
@NullMarked
package io.tailrace.system.operations;

import org.jspecify.annotations.NullMarked;
