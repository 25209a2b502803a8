/**
 * The shared parts of the binary format of the router's state stores. The router writes the stores, and operator
 * commands read their changelogs. Values start with a format version, and key encodings preserve sort order. Stored
 * bytes must stay readable across releases.
 */
@NullMarked
package io.tailrace.kafka.store;

import org.jspecify.annotations.NullMarked;
