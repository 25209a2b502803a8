/** Creates, supervises, monitors, reloads and stops the parts of a process. */
@NullMarked
package io.tailrace.runtime.parts;

import org.jspecify.annotations.NullMarked;
