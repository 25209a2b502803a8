/** Adapters for Spring Boot 3.5. Inactive on Boot 4. */
@NullMarked
package io.tailrace.spring.boot3;

import org.jspecify.annotations.NullMarked;
