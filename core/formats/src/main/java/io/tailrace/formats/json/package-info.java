/**
 * Contracts in JSON Schema, drafts 4 to 2020-12.
 *
 * <p>{@code Documents} reads a contract and the files that it refers to, and {@code Lint} refuses what would be ignored
 * by mistake. {@code Linker} joins the files into one schema of draft 2020-12. {@code Evaluator} gives only that schema
 * to networknt's validator, which therefore never loads anything, and follows the same references as the search for
 * secrets.
 */
@NullMarked
package io.tailrace.formats.json;

import org.jspecify.annotations.NullMarked;
