/**
 * The {@code demo} verb, which runs a sample shop end to end. {@code Demo} drives the scenario, {@code DemoShop} writes
 * orders, {@code ShopHandlers} runs the commands, {@code DemoTopicObserver} reads the topics, and {@code DeliveryComparison} compares
 * committed and delivered rows. The verification is independent of the parts that it checks.
 */
@NullMarked
package io.tailrace.cli.demo;

import org.jspecify.annotations.NullMarked;
