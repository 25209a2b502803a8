-- The patterns of subscriptions. Each change is also a WAL message, so the engine applies it from exactly the next committed
-- row on. See docs/design/patterns.md.

-- Adds a change to a pattern's history, at the present time unless p_at copies one from Kafka. Roles that may update the inbox may
-- make any change. A role that inbox_owner lists for a subscription may open its patterns, without a grant of its own.
-- Locks: advisory, until the commit, so that the later commit has the later time.
CREATE OR REPLACE FUNCTION ${schema}.change_pattern(
    p_subscription text, p_pattern text, p_change text, p_others text[], p_at timestamptz, p_from_earliest boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    -- current_user is this function's owner.
    caller name := coalesce(nullif(current_setting('role'), 'none'), session_user);
    stamp timestamptz;
BEGIN
    IF NOT has_table_privilege(caller, ${delivery_text}, 'UPDATE') THEN
        IF (p_change, p_others, p_at, p_from_earliest) IS DISTINCT FROM ('OPENED'::text, '{}'::text[], NULL::timestamptz, false)
            OR NOT EXISTS (SELECT FROM ${schema}.inbox_owner o JOIN pg_roles r ON r.rolname = o.role_name
                            WHERE o.subscription = p_subscription AND pg_has_role(caller, r.oid, 'USAGE')) THEN
            RAISE insufficient_privilege USING
                MESSAGE = format('role %I may not add the pattern %s to subscription %s', caller, p_pattern, p_subscription),
                HINT = format('Run as the owner: INSERT INTO %I.inbox_owner VALUES (%L, %L)', ${schema_text}, p_subscription, caller);
        END IF;
        -- Every part holds all patterns in its heap.
        IF length(p_pattern) > 250 OR (SELECT count(*) FROM ${schema}.subscription_pattern s WHERE s.subscription = p_subscription) >= 2000 THEN
            RAISE program_limit_exceeded USING
                MESSAGE = 'change_pattern: a pattern may have 250 characters, and only an executor adds to a history of 2000 changes';
        END IF;
    END IF;
    PERFORM pg_advisory_xact_lock(${schema}.lock_key('tailrace', 'patterns', ${schema_text}::text));
    -- The clock may have gone back, or be that of a promoted standby.
    SELECT coalesce(p_at, greatest(clock_timestamp(), max(s.changed_at) + interval '1 microsecond')) INTO stamp
      FROM ${schema}.subscription_pattern s WHERE (s.subscription, s.pattern) = (p_subscription, p_pattern);
    INSERT INTO ${schema}.subscription_pattern VALUES (p_subscription, p_pattern, stamp, p_change, p_from_earliest, p_others)
        ON CONFLICT (subscription, pattern, changed_at) DO UPDATE SET others = excluded.others;
    PERFORM ${schema}.write_message('tailrace.pattern', convert_to(json_build_object('schema', ${schema_text}::text,
        'subscription', p_subscription, 'pattern', p_pattern, 'change', p_change,
        'micros', (extract(epoch FROM stamp) * 1000000)::bigint)::text, 'UTF8'));
END
$sql$;

-- Default privileges may close new functions to PUBLIC.
GRANT EXECUTE ON FUNCTION ${schema}.change_pattern(text, text, text, text[], timestamptz, boolean) TO PUBLIC;

-- Deletes the history of a subscription, its waits, and the waits for it.
CREATE OR REPLACE FUNCTION ${schema}.forget_patterns(p_subscription text) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    DELETE FROM ${schema}.subscription_wait w WHERE p_subscription IN (w.subscription, w.other);
    DELETE FROM ${schema}.subscription_pattern s WHERE s.subscription = p_subscription;
    PERFORM ${schema}.write_message('tailrace.pattern', convert_to(json_build_object('schema', ${schema_text}::text,
        'subscription', p_subscription, 'forgotten', true)::text, 'UTF8'));
END
$sql$;

-- Records a wait, and keeps the beginning of one that is recorded.
CREATE OR REPLACE FUNCTION ${schema}.add_pattern_wait(
    p_subscription text, p_pattern text, p_kind text, p_other text, p_other_pattern text, p_since timestamptz) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    INSERT INTO ${schema}.subscription_wait VALUES (p_subscription, p_pattern, p_kind, p_other, p_other_pattern, p_since)
        ON CONFLICT DO NOTHING;
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.delete_pattern_wait(
    p_subscription text, p_pattern text, p_kind text, p_other text, p_other_pattern text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    DELETE FROM ${schema}.subscription_wait w
     WHERE (w.subscription, w.pattern, w.kind, w.other, w.other_pattern) = (p_subscription, p_pattern, p_kind, p_other, p_other_pattern);
$sql$;
