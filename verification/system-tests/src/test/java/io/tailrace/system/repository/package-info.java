/** Checks the rules of the architecture and the manual, without servers. */
@NullMarked
package io.tailrace.system.repository;

import org.jspecify.annotations.NullMarked;
