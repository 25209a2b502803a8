/**
 * Tests that rows are delivered once and in order, and that secrets stay hidden, through failures of the parts and of
 * the servers.
 */
@NullMarked
package io.tailrace.system.guarantees;

import org.jspecify.annotations.NullMarked;
