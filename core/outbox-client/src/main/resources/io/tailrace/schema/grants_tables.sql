-- Granted last, so that no row is written before the slot exists. Column by column, so that fill_command guards the executor's
-- columns.
GRANT INSERT ON ${outbox} TO ${role};
GRANT INSERT (id, command_name, ordering_key, payload, payload_binary, content_type, headers, run_at, dedup_key, max_attempts,
        tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent, status, turn, attempts, place, not_before, hold,
        claim_token, claimed_until, last_error, first_failed_at, failed_at, reason, announced_at, completed_at, created_at, halts)
    ON ${command} TO ${role};
GRANT EXECUTE ON FUNCTION
    ${schema}.new_id(),
    ${schema}.emit(text, text, json, bytea, text, json, integer, text, text, text, text, text, text, uuid),
    ${schema}.cancel_command(uuid),
    ${schema}.request_cancel(uuid),
    ${schema}.command_state(uuid),
    ${schema}.reschedule_command(uuid, timestamptz),
    ${schema}.run_command_now(uuid),
    ${schema}.replace_command(uuid, json, timestamptz),
    ${schema}.requeue_command(uuid),
    ${schema}.skip_command(uuid),
    ${schema}.declare_schedule(text, text, text, interval, text, text, json, text, text, text),
    ${schema}.remove_schedule(text),
    ${schema}.schedule_command(text, text, text, timestamptz, text, json, bytea, text, json, integer,
        text, text, text, text, text, text, uuid)
    TO ${role};
