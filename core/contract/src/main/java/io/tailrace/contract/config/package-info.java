/**
 * The configuration records and their parser. Each record validates its values, so a part never starts with invalid
 * settings.
 *
 * <p>{@link ConfigKeys} declares the type, range and default of every key. {@link ConfigReader} reads a parsed file and
 * reports all problems together. It builds the records, from which the parts read their values, and notes the
 * origin of each key in {@link Settings}. {@link ConfigReference} generates the reference page from the same
 * declarations.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/structure.md for the design.
 */
@NullMarked
package io.tailrace.contract.config;

import org.jspecify.annotations.NullMarked;
