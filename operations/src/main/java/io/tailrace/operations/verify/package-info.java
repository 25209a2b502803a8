/**
 * Holds the tables against the topics, and accounts for each row of a time window.
 *
 * <p>{@link io.tailrace.operations.verify.Verifier} is the entry. This package shares formats and Kafka clients with
 * the parts, but none of the code that routes, recovers or reconciles rows: a fault there must not hide itself here.
 * docs/run/verify.md describes the verdicts.
 *
 * <p>A round reads in the direction in which rows travel, so that a row that moves meanwhile is met further along:
 *
 * <ol>
 *   <li>the rows of the window, without their payloads;
 *   <li>the subscriptions' enrollments, and the committed offsets of the router and the executors;
 *   <li>the raw topics, the router's changelogs, the dead letters, the retry and redelivery topics, the audit feed, the
 *       subscriptions' stream and the destinations, each from the start of the window to its end;
 *   <li>the status of the commands and inbox rows that it has met, except commands that it found completed in step 1;
 *   <li>for each event that was captured without a payload, whether its row has one;
 *   <li>for each inbox row that may stand for another event with the same id, that event.
 * </ol>
 *
 * <p>Upkeep pauses between small steps. It notes the topics' ends before step 3, in the same order, and reads only up to
 * them. Otherwise each pause would add records to the topics that follow.
 *
 * <p>The audit feed tells where an event was sent, but only the destination proves that it arrived. Without an audit
 * record, one copy in any destination counts. A subscription is judged without the destinations, by its enrollment, the
 * stream and its inbox.
 *
 * <p>Some reads go beyond the window. The operations topic is read whole, for its discarded and accepted rows. If an
 * event of a subscription seems wrong, so are the subscriptions' dead letters and the router's waiting rows. Rows that
 * still seem wrong after the engine has caught up make it read 15 minutes before a short window. A destination is read
 * from its first record with a timestamp in the window or after it, which is early if another producer dates its records
 * in the future.
 *
 * <p>See docs/design/upkeep.md for the design.
 */
@NullMarked
package io.tailrace.operations.verify;

import org.jspecify.annotations.NullMarked;
