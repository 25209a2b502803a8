/**
 * The API that applications implement: command and event handlers, interceptors and upcasters, with their contexts and
 * results. It is independent of how rows are delivered and how outcomes are stored.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/claims.md for the design.
 */
@NullMarked
package io.tailrace.executor.handler;

import org.jspecify.annotations.NullMarked;
