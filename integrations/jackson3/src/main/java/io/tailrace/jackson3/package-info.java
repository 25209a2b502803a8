/**
 * Reads payloads with an application's Jackson 3 mapper, by the same rules as the default codec.
 *
 * <p>This package is for applications.
 */
@NullMarked
package io.tailrace.jackson3;

import org.jspecify.annotations.NullMarked;
