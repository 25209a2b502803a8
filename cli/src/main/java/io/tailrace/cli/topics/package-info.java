/** Orders the steps of the verbs {@code topics}, which need code of the engine, the router and the operations. */
@NullMarked
package io.tailrace.cli.topics;

import org.jspecify.annotations.NullMarked;
