/** Leads a whole installation through each disaster of docs/run/failover.md, with the commands that the page gives. */
@NullMarked
package io.tailrace.system.disaster;

import org.jspecify.annotations.NullMarked;
