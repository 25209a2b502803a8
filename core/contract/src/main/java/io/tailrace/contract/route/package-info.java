/**
 * The elements of a routing rule: name pattern, topic template, partition key and dead letter behaviour. Both
 * configuration validation and the router use them.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/router.md for the design.
 */
@NullMarked
package io.tailrace.contract.route;

import org.jspecify.annotations.NullMarked;
