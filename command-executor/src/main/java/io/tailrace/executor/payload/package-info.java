/** The default mapper for payloads, and descriptions of payloads that do not fit their type. */
@NullMarked
package io.tailrace.executor.payload;

import org.jspecify.annotations.NullMarked;
