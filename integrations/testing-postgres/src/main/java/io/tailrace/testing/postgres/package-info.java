/** Gives tests a migrated database on an embedded PostgreSQL. */
@NullMarked
package io.tailrace.testing.postgres;

import org.jspecify.annotations.NullMarked;
