/**
 * Implements operator actions and background upkeep, independently of the command line. This package holds the database
 * and Kafka access that its subpackages share.
 */
@NullMarked
package io.tailrace.operations;

import org.jspecify.annotations.NullMarked;
