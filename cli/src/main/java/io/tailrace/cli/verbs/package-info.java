/** The verbs by group: {@code tailrace db migrate} is in {@code DbVerbs}. A verb reads its options, calls an operation and prints the result. */
@NullMarked
package io.tailrace.cli.verbs;

import org.jspecify.annotations.NullMarked;
