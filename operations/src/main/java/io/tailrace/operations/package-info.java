/**
 * What operators ask and change, without a console. This package holds the database and Kafka access that its subpackages share.
 */
@NullMarked
package io.tailrace.operations;

import org.jspecify.annotations.NullMarked;
