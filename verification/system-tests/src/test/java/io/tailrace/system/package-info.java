/** End-to-end tests on real PostgreSQL and Kafka, and checks of the architecture, the manual and the deployment files. */
@NullMarked
package io.tailrace.system;

import org.jspecify.annotations.NullMarked;
