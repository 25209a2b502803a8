-- Ends the work that a copy has inherited, because the original does it. The router of the copy never knew these rows.
UPDATE ${command} SET status = 'CANCELLED', completed_at = clock_timestamp(), not_before = NULL, hold = NULL,
        claim_token = NULL, claimed_until = NULL, halts = false
    WHERE status IN ('PENDING', 'DEAD');
UPDATE ${schema}.delivery SET status = 'CANCELLED', completed_at = clock_timestamp(), not_before = NULL, hold = NULL,
        claim_token = NULL, claimed_until = NULL, halts = false
    WHERE status IN ('PENDING', 'DEAD');

-- The copy's topics lack these events, so a verification would report them, and a recovery would publish them.
TRUNCATE ${outbox}, ${schema}.dated_event;

-- The copy's subscriptions begin anew, in its own topics.
DELETE FROM ${schema}.subscription_start;
DELETE FROM ${schema}.subscription_pattern;
DELETE FROM ${schema}.subscription_wait;

-- The copy's executors declare their own schedules, which then do not make up for the time since the dump.
DELETE FROM ${schema}.recurring_command WHERE declared_by = 'executor' AND paused_at IS NULL;
SELECT ${schema}.pause_schedule(name, current_user::text, 'copied from another database') FROM ${schema}.recurring_command;

-- The copy must not handle the events that other services send to the original, until an operator asks for that.
UPDATE ${schema}.inbound_position SET refusal = 'copied', turn = turn + 1, updated_at = clock_timestamp();

-- The original's executors hold these permits.
DELETE FROM ${schema}.limit_share;
DELETE FROM ${schema}.limit_executor;

-- Whoever reads the copy must not be able to sign messages for the original.
UPDATE ${schema}.message_key SET key = DEFAULT;
