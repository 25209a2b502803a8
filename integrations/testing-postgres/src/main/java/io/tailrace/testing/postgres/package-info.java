/**
 * Gives tests a migrated database on an embedded PostgreSQL.
 *
 * <p>This package is for applications.
 */
@NullMarked
package io.tailrace.testing.postgres;

import org.jspecify.annotations.NullMarked;
