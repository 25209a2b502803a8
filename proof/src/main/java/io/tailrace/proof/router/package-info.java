/**
 * The router's proof: rows fail, wait, become dead letters and are replayed while routers are killed and outages occur. {@code Load}
 * writes, {@code Strikes} kills, {@code Sightings} reads the topics, and {@code Judge} compares them with the tables.
 */
@NullMarked
package io.tailrace.proof.router;

import org.jspecify.annotations.NullMarked;
