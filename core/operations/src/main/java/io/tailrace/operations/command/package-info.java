/**
 * Counts, lists and changes commands, and pauses names, through the functions of the schema.
 */
@NullMarked
package io.tailrace.operations.command;

import org.jspecify.annotations.NullMarked;
