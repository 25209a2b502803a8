/** Runs engine, router and executor in this process: handler jars, health and metrics, reloads and signals. Start at {@code TailraceService}. */
@NullMarked
package io.tailrace.cli.runtime;

import org.jspecify.annotations.NullMarked;
