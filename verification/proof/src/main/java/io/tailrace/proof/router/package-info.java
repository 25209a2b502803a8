/**
 * The router's crash test: rows fail, wait, become dead letters and are replayed during kills and outages. The router's
 * output topics are then compared with the tables.
 */
@NullMarked
package io.tailrace.proof.router;

import org.jspecify.annotations.NullMarked;
