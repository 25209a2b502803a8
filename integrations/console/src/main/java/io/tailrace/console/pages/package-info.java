/** The pages and their actions. They call the same operations as the command line. */
@NullMarked
package io.tailrace.console.pages;

import org.jspecify.annotations.NullMarked;
