/**
 * The {@code demo} verb, which runs a sample shop end to end. {@code Demo} drives the scenario, {@code Shop} writes
 * orders, {@code ShopHandlers} runs the commands, {@code Witness} reads the topics, and {@code Tally} compares
 * committed and delivered rows. The verification is independent of the parts that it checks.
 */
@NullMarked
package io.tailrace.cli.demo;

import org.jspecify.annotations.NullMarked;
