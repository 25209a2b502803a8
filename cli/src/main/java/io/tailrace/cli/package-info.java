/**
 * The {@code tailrace} command: its main class and its error handling. The verbs are in {@code verbs}, {@code dev} and
 * {@code demo}; they use {@code options}, {@code runtime}, {@code movein} and {@code output}.
 */
@NullMarked
package io.tailrace.cli;

import org.jspecify.annotations.NullMarked;
