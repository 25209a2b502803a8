/**
 * The {@code tailrace} command: its main class and its error handling. The verbs are in {@code verbs}, {@code dev} and {@code demo};
 * they use {@code runtime}, {@code config} and {@code output}.
 */
@NullMarked
package io.tailrace.cli;

import org.jspecify.annotations.NullMarked;
