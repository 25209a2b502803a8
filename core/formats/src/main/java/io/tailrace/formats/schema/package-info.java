/** What the three formats share: their interface, the limits, and the strict reading of JSON. */
@NullMarked
package io.tailrace.formats.schema;

import org.jspecify.annotations.NullMarked;
