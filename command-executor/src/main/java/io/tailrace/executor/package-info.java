/**
 * Runs the handlers of commands and subscribed events. Each row is claimed, handled and stamped in one transaction of
 * its source database.
 *
 * <p>{@code consumer} reads due rows from Kafka, {@code claim} locks them, and {@code pause} checks for paused names.
 * {@code run} calls a {@code handler} or {@code webhook}, and {@code reply} reports the outcome to the router. {@code
 * scrub} erases secrets from finished rows. This package assembles these steps for commands and for each subscription.
 * {@link FastPath} handles events without waiting for Kafka.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/claims.md and docs/design/subscriptions.md for the design.
 */
@NullMarked
package io.tailrace.executor;

import org.jspecify.annotations.NullMarked;
