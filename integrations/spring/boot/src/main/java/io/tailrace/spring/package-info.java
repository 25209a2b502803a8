/**
 * Spring Boot integration.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/claims.md and docs/design/applications.md for the design.
 */
@NullMarked
package io.tailrace.spring;

import org.jspecify.annotations.NullMarked;
