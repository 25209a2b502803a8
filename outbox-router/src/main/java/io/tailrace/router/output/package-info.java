/**
 * Composes the router's output: routed events, dispatched rows, dead letters and audit copies. Secrets are removed from the last two.
 * Nothing here sends or stores.
 */
@NullMarked
package io.tailrace.router.output;

import org.jspecify.annotations.NullMarked;
