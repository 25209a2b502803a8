/**
 * The types that all parts of Tailrace share: names, topics, record headers and configuration.
 *
 * <p>This module does not depend on Kafka, JDBC or a logging library.
 */
@NullMarked
package io.tailrace.contract;

import org.jspecify.annotations.NullMarked;
