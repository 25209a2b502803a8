/**
 * Creates, supervises, monitors, reloads and stops the parts of a process.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 */
@NullMarked
package io.tailrace.runtime.parts;

import org.jspecify.annotations.NullMarked;
