/**
 * Reads the configuration from YAML or properties.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/structure.md for the design.
 */
@NullMarked
package io.tailrace.runtime.config;

import org.jspecify.annotations.NullMarked;
