/**
 * Reports row outcomes to the router on the retry topic. A reply is sent for every waiting or dead row, and for every
 * row that a lane dispatched. The row's offset is committed only after Kafka acknowledges the reply.
 */
@NullMarked
package io.tailrace.executor.reply;

import org.jspecify.annotations.NullMarked;
