/**
 * Webhooks: external handlers, defined in the configuration, that execute commands as HTTP requests. Requests go only
 * to validated addresses.
 */
@NullMarked
package io.tailrace.executor.webhook;

import org.jspecify.annotations.NullMarked;
