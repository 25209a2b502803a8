/** What the command line prints and returns: tables, JSON, the log, exit codes and the failures that lead to them. */
@NullMarked
package io.tailrace.cli.output;

import org.jspecify.annotations.NullMarked;
