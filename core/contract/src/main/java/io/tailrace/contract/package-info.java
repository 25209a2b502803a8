/**
 * The types that all parts of Tailrace share: names, topics, record headers and configuration. This package
 * also holds the means to run until stopped: {@link io.tailrace.contract.BackgroundLoop}, {@link
 * io.tailrace.contract.StopSignal} and {@link io.tailrace.contract.Deadline}.
 *
 * <p>This module does not depend on Kafka, JDBC or a logging library.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 */
@NullMarked
package io.tailrace.contract;

import org.jspecify.annotations.NullMarked;
