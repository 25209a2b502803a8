/** The entry to the module: finds the contracts among a directory's files, and has their formats compile them. */
@NullMarked
package io.tailrace.formats;

import org.jspecify.annotations.NullMarked;
