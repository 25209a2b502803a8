/** The client of a Confluent-compatible schema registry. */
@NullMarked
package io.tailrace.formats.registry;

import org.jspecify.annotations.NullMarked;
