/** Command-line output: tables, JSON, logging, exit codes and the exceptions that map to them. */
@NullMarked
package io.tailrace.cli.output;

import org.jspecify.annotations.NullMarked;
