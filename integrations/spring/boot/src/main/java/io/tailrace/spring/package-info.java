/** Spring Boot integration. */
@NullMarked
package io.tailrace.spring;

import org.jspecify.annotations.NullMarked;
