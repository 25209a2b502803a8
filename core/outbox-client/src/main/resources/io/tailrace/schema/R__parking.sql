-- Rows that wait long for a limit are parked: stamped like those of a paused name, with the hold 'limit <limit> <name>[ <tenant>]'.
-- wake_resumed leaves a hold alone only while it has a backlog and a rule, so neither a race nor a removed limit strands a row.
-- A backlog may have a hold for each of very many tenants, so no call that repeats each second reads them all.
-- Functions without SECURITY DEFINER are helpers of those with it, and use their search_path. sync_permits explains the lock timeouts.

-- Records that an executor has this limit. It calls this every few seconds.
CREATE OR REPLACE FUNCTION ${schema}.confirm_limit(
    p_subscription text, p_name text, p_patterns text[], p_description text, p_min_window integer,
    p_per_tenant boolean DEFAULT false, p_rate_count integer DEFAULT 0, p_period_ms bigint DEFAULT 0) RETURNS void
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '1s' AS $sql$
    SELECT set_config('idle_in_transaction_session_timeout', '2000', true);
    INSERT INTO ${schema}.limit_rule AS r
        VALUES (p_subscription, p_name, p_patterns, p_description, p_min_window, p_per_tenant, p_rate_count, p_period_ms)
        ON CONFLICT (subscription, name) DO UPDATE SET patterns = excluded.patterns, description = excluded.description,
            min_window = excluded.min_window, per_tenant = excluded.per_tenant, rate_count = excluded.rate_count,
            period_ms = excluded.period_ms, confirmed_at = excluded.confirmed_at, doubted_at = NULL,
            swept_at = CASE WHEN (r.patterns, r.per_tenant, r.rate_count, r.period_ms)
                = (p_patterns, p_per_tenant, p_rate_count, p_period_ms) THEN r.swept_at END;
$sql$;

-- Forgets the limits that no executor has any more. It takes two steps, so that a time without any executor does not count.
CREATE OR REPLACE FUNCTION ${schema}.expire_limits(p_subscription text) RETURNS void
    LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    stale record;
BEGIN
    FOR stale IN
        SELECT r.name, r.doubted_at FROM ${schema}.limit_rule r
            WHERE r.subscription = p_subscription AND r.confirmed_at < clock_timestamp() - interval '10 seconds'
              AND (r.doubted_at IS NULL OR r.doubted_at < clock_timestamp() - interval '60 seconds')
            FOR UPDATE SKIP LOCKED
    LOOP
        IF stale.doubted_at IS NULL THEN
            UPDATE ${schema}.limit_rule r SET doubted_at = clock_timestamp() WHERE r.subscription = p_subscription AND r.name = stale.name;
        ELSE
            DELETE FROM ${schema}.limit_rule r WHERE r.subscription = p_subscription AND r.name = stale.name;
            DELETE FROM ${schema}.limit_backlog b WHERE b.subscription = p_subscription AND b.limit_name = stale.name;
        END IF;
    END LOOP;
END
$sql$;

-- Deletes the state of a subscription that no executor runs any more.
CREATE OR REPLACE FUNCTION ${schema}.forget_limits(p_subscription text) RETURNS void
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    DELETE FROM ${schema}.limit_rule WHERE subscription = p_subscription;
    DELETE FROM ${schema}.limit_executor WHERE subscription = p_subscription;
    DELETE FROM ${schema}.limit_share WHERE split_part(subscription, ' ', 1) = p_subscription;
    DELETE FROM ${schema}.limit_spent WHERE subscription = p_subscription;
    DELETE FROM ${schema}.limit_backlog WHERE subscription = p_subscription;
    DELETE FROM ${schema}.limit_woken WHERE subscription = p_subscription;
$sql$;

-- Whether wake_limited is responsible for the rows with this hold.
CREATE OR REPLACE FUNCTION ${schema}.is_parked(p_subscription text, p_hold text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET jit = off SET enable_seqscan = off AS $sql$
BEGIN
    RETURN EXISTS (SELECT FROM ${schema}.limit_backlog b
        JOIN ${schema}.limit_rule r ON r.subscription = b.subscription AND r.name = b.limit_name
        WHERE b.subscription = p_subscription AND b.hold = p_hold);
END
$sql$;

-- Called in the transaction that stamps a row with the hold. p_tenant is null unless the limit is per tenant.
CREATE OR REPLACE FUNCTION ${schema}.park_flow(p_subscription text, p_hold text, p_limit text, p_tenant text) RETURNS void
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '1s' AS $sql$
    INSERT INTO ${schema}.limit_backlog VALUES (p_subscription, p_hold, p_limit, concat_ws('/', p_limit, p_tenant)) ON CONFLICT DO NOTHING;
$sql$;

-- wake_limited has deleted all rows of limit_spent that expired before this time, and all of limit_woken that were woken before it.
-- Reading from here skips those that an old snapshot keeps from vacuum.
CREATE OR REPLACE FUNCTION ${schema}.swept_until(p_subscription text) RETURNS timestamptz LANGUAGE plpgsql VOLATILE AS $sql$
BEGIN
    RETURN (SELECT coalesce(max(r.swept_at) - interval '3 minutes', '-infinity') FROM ${schema}.limit_rule r
        WHERE r.subscription = p_subscription);
END
$sql$;

-- Here and below, an order without sorting makes the planner take the right index, whatever the statistics say.
CREATE OR REPLACE FUNCTION ${schema}.expire_starts(p_subscription text) RETURNS void
    LANGUAGE plpgsql VOLATILE SET enable_sort = off AS $sql$
DECLARE
    swept timestamptz := ${schema}.swept_until(p_subscription);
BEGIN
    DELETE FROM ${schema}.limit_spent d WHERE d.ctid = ANY (ARRAY(
        SELECT s.ctid FROM ${schema}.limit_spent s
            WHERE s.subscription = p_subscription AND s.expires_at BETWEEN swept AND now() ORDER BY s.expires_at));
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.recently_woken(p_subscription text) RETURNS SETOF ${schema}.limit_woken
    LANGUAGE plpgsql VOLATILE SET enable_sort = off AS $sql$
DECLARE
    swept timestamptz := ${schema}.swept_until(p_subscription);
BEGIN
    RETURN QUERY SELECT w.* FROM ${schema}.limit_woken w WHERE w.subscription = p_subscription AND w.woken_at >= swept ORDER BY w.woken_at;
END
$sql$;

-- Notes which woken rows have had their turn, and remembers them for five seconds. A row that was parked again has had none.
CREATE OR REPLACE FUNCTION ${schema}.track_woken(p_subscription text) RETURNS void
    LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    woken record;
    is_waiting boolean;
    row_hold text;
BEGIN
    FOR woken IN SELECT w.* FROM ${schema}.recently_woken(p_subscription) w LOOP
        IF coalesce(woken.left_at + interval '5 seconds', woken.woken_at + interval '120 seconds') < clock_timestamp() THEN
            DELETE FROM ${schema}.limit_woken w WHERE (w.subscription, w.id, w.turn) = (p_subscription, woken.id, woken.turn);
            CONTINUE;
        END IF;
        CONTINUE WHEN woken.left_at IS NOT NULL;
        IF p_subscription = 'commands' THEN
            SELECT c.status = 'PENDING' AND c.turn = woken.turn, c.hold INTO is_waiting, row_hold FROM ${command} c WHERE c.id = woken.id;
        ELSE
            SELECT d.status = 'PENDING' AND d.turn = woken.turn, d.hold INTO is_waiting, row_hold FROM ${schema}.delivery d
                WHERE d.subscription = p_subscription AND d.event_id = woken.id;
        END IF;
        IF starts_with(row_hold, 'limit ') THEN
            DELETE FROM ${schema}.limit_woken w WHERE (w.subscription, w.id, w.turn) = (p_subscription, woken.id, woken.turn);
        ELSIF is_waiting IS NOT TRUE THEN
            UPDATE ${schema}.limit_woken w SET left_at = clock_timestamp()
                WHERE (w.subscription, w.id, w.turn) = (p_subscription, woken.id, woken.turn);
        END IF;
    END LOOP;
END
$sql$;

-- Wakes the first rows of one hold, and returns them. wake_held_events explains the two seconds.
CREATE OR REPLACE FUNCTION ${schema}.wake_parked(p_subscription text, p_hold text, p_count integer)
    RETURNS TABLE (id uuid, turn integer) LANGUAGE plpgsql VOLATILE SET jit = off SET enable_sort = off AS $sql$
BEGIN
    IF p_subscription = 'commands' THEN
        FOR id, turn IN
            SELECT c.id, c.turn + 1 FROM ${command} c WHERE c.hold = p_hold AND c.status = 'PENDING'
                ORDER BY c.place LIMIT p_count FOR UPDATE SKIP LOCKED
        LOOP
            PERFORM ${schema}.wake_command(id);
            RETURN NEXT;
        END LOOP;
    ELSE
        FOR id, turn IN
            SELECT d.event_id, d.turn + 1 FROM ${schema}.delivery d
                WHERE d.subscription = p_subscription AND d.hold = p_hold AND d.status = 'PENDING'
                  AND d.not_before <= clock_timestamp() + interval '100 years' - interval '2 seconds'
                ORDER BY d.place LIMIT p_count FOR UPDATE SKIP LOCKED
        LOOP
            PERFORM ${schema}.wake_delivery(p_subscription, id);
            RETURN NEXT;
        END LOOP;
    END IF;
END
$sql$;

-- Five seconds before the rate allows the next row of a backlog to start. Null if that time has passed, or if the name has been taken
-- out of the limit.
CREATE OR REPLACE FUNCTION ${schema}.rate_spent_until(r ${schema}.limit_rule, b ${schema}.limit_backlog) RETURNS timestamptz
    LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    counted_for interval := r.period_ms * interval '1 millisecond' - interval '5 seconds';
    rate_bucket text := r.name || '/rate' || substr(b.scope, length(r.name) + 1);
    row_name text := split_part(b.hold, ' ', 3);
BEGIN
    IF counted_for <= interval '0' THEN
        RETURN NULL;
    END IF;
    RETURN (SELECT max(counted.last_start) + counted_for
        FROM (SELECT s.last_start, sum(s.starts) OVER (ORDER BY s.last_start DESC) AS starts
            FROM ${schema}.recent_starts(r.subscription, rate_bucket, clock_timestamp() - counted_for) s) counted
        WHERE counted.starts >= r.rate_count AND EXISTS (SELECT FROM unnest(r.patterns) AS p (pattern)
            WHERE p.pattern = regexp_replace(row_name, '[.]v[1-9][0-9]*$', '')
               OR row_name LIKE replace(replace(p.pattern, '_', '!_'), '*', '%') ESCAPE '!'));
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.is_rate_spent(r ${schema}.limit_rule, b ${schema}.limit_backlog) RETURNS boolean
    LANGUAGE sql VOLATILE AS $sql$
    SELECT ${schema}.rate_spent_until(r, b) IS NOT NULL;
$sql$;

-- The scope of a hold now. "per: tenant" may have been added or removed since its rows were parked.
CREATE OR REPLACE FUNCTION ${schema}.limit_scope(r ${schema}.limit_rule, p_hold text) RETURNS text LANGUAGE sql STABLE AS $sql$
    SELECT CASE WHEN r.per_tenant THEN concat(r.name, '/', substring(p_hold FROM '^limit [^ ]+ [^ ]+ (.*)$')) ELSE r.name END;
$sql$;

-- Deletes a backlog that has no row left, and returns whether it did.
CREATE OR REPLACE FUNCTION ${schema}.drop_empty_backlog(p_subscription text, p_hold text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE AS $sql$
BEGIN
    IF p_subscription = 'commands' THEN
        PERFORM FROM ${command} c WHERE c.hold = p_hold AND c.status = 'PENDING' ORDER BY c.place LIMIT 1;
    ELSE
        PERFORM FROM ${schema}.delivery d
            WHERE d.subscription = p_subscription AND d.hold = p_hold AND d.status = 'PENDING' ORDER BY d.place LIMIT 1;
    END IF;
    IF FOUND THEN
        RETURN false;
    END IF;
    DELETE FROM ${schema}.limit_backlog b WHERE b.subscription = p_subscription AND b.hold = p_hold;
    RETURN true;
END
$sql$;

-- For each name under a limit, the p_count holds whose turn is next and whose rate is not spent. On its way it clears up to 2,000
-- others from the line: it deletes the empty ones, and puts off the tenants that have spent their own rate.
CREATE OR REPLACE FUNCTION ${schema}.next_holds(r ${schema}.limit_rule, p_count bigint) RETURNS SETOF ${schema}.limit_backlog
    LANGUAGE plpgsql VOLATILE SET enable_sort = off AS $sql$
DECLARE
    due_by timestamptz := CASE WHEN r.per_tenant AND r.rate_count > 0 THEN clock_timestamp() ELSE 'infinity' END;
    row_name text := '';
    first_due timestamptz;
    backlog ${schema}.limit_backlog;
    taken integer;
    free_at timestamptz;
BEGIN
    LOOP
        SELECT split_part(b.hold, ' ', 3), greatest(b.woken_at, b.spent_until) INTO row_name, first_due FROM ${schema}.limit_backlog b
            WHERE b.subscription = r.subscription AND b.limit_name = r.name AND split_part(b.hold, ' ', 3) > row_name
            ORDER BY 1, 2 LIMIT 1;
        EXIT WHEN NOT FOUND;
        taken := 0;
        FOR backlog IN
            SELECT b.* FROM ${schema}.limit_backlog b
                WHERE b.subscription = r.subscription AND b.limit_name = r.name AND split_part(b.hold, ' ', 3) = row_name
                  AND greatest(b.woken_at, b.spent_until) BETWEEN first_due AND due_by
                ORDER BY greatest(b.woken_at, b.spent_until) LIMIT p_count + 2000
        LOOP
            CONTINUE WHEN ${schema}.drop_empty_backlog(r.subscription, backlog.hold);
            backlog.scope := ${schema}.limit_scope(r, backlog.hold);
            IF r.per_tenant THEN
                free_at := ${schema}.rate_spent_until(r, backlog);
            ELSIF taken = 0 THEN
                EXIT WHEN ${schema}.is_rate_spent(r, backlog);
            END IF;
            IF free_at IS NULL THEN
                RETURN NEXT backlog;
                taken := taken + 1;
                EXIT WHEN taken = p_count;
            ELSE
                -- Its rows may be cancelled meanwhile.
                UPDATE ${schema}.limit_backlog b SET spent_until = least(free_at, clock_timestamp() + interval '10 minutes')
                    WHERE b.subscription = r.subscription AND b.hold = backlog.hold;
            END IF;
        END LOOP;
    END LOOP;
END
$sql$;

-- How many rows of each hold to wake, the longest unserved hold first. A scope may have min_window woken rows, and one more for each
-- that has just had its turn. So waking follows consumption, whatever slows that. The same rule gives each hold its part. A row that
-- has waited ten seconds counts only against its own hold, because a second limit may stop that hold alone.
-- Each woken row either widens the window or may close one hold, so it takes one more hold to fill the window.
CREATE OR REPLACE FUNCTION ${schema}.plan_waking(p_subscription text) RETURNS TABLE (hold text, scope text, amount integer)
    LANGUAGE sql VOLATILE AS $sql$
    WITH woken AS (
        SELECT w.* FROM ${schema}.recently_woken(p_subscription) w
    ), entry AS (
        SELECT b.hold, b.scope, b.woken_at, r.min_window, 0 AS for_hold, 0 AS for_scope
            FROM ${schema}.limit_rule r, ${schema}.next_holds(r, CASE WHEN r.per_tenant THEN 2000 ELSE r.min_window END
                + (SELECT count(*) FROM woken w WHERE split_part(w.hold, ' ', 2) = r.name)) b
            WHERE r.subscription = p_subscription
        UNION ALL
        SELECT w.hold, w.scope, NULL, NULL, CASE WHEN w.left_at IS NULL THEN -1 ELSE 1 END,
               CASE WHEN w.left_at IS NOT NULL THEN 1 WHEN w.woken_at > clock_timestamp() - interval '10 seconds' THEN -1 ELSE 0 END
            FROM woken w
    ), room AS (
        SELECT e.hold, e.scope, e.woken_at, e.min_window + sum(e.for_scope) OVER same_scope AS of_scope,
               ceil(e.min_window::numeric / count(e.min_window) OVER same_scope) + sum(e.for_hold) OVER (PARTITION BY e.hold) AS of_hold
            FROM entry e WINDOW same_scope AS (PARTITION BY e.scope)
    ), dealt AS (
        SELECT r.*, r.of_hold + least(0, r.of_scope - sum(r.of_hold) OVER (PARTITION BY r.scope ORDER BY r.woken_at, r.hold)) AS amount
            FROM room r WHERE r.of_hold > 0
    )
    SELECT d.hold, d.scope, d.amount::integer FROM dealt d WHERE d.amount > 0 ORDER BY d.woken_at, d.hold;
$sql$;

-- Wakes parked rows as fast as executors run them, and deletes expired state. Each executor with limits calls it every second.
-- Locks: advisory, one caller at a time; the rows. Locked rows are left to the next call. Index: (hold, place).
CREATE OR REPLACE FUNCTION ${schema}.wake_limited(p_subscription text) RETURNS void
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off SET enable_seqscan = off
    SET lock_timeout = '1s' AS $sql$
DECLARE
    budget integer := 2000;
    changed ${schema}.limit_rule;
    planned record;
    woken integer;
BEGIN
    IF NOT pg_try_advisory_xact_lock(${schema}.lock_key('tailrace', 'wake-limited-' || p_subscription, ${schema_text}::text)) THEN
        RETURN;
    END IF;
    PERFORM set_config('idle_in_transaction_session_timeout', '2000', true);
    PERFORM ${schema}.expire_starts(p_subscription);
    PERFORM ${schema}.track_woken(p_subscription);
    -- A changed limit applies to its whole backlog.
    FOR changed IN
        SELECT r.* FROM ${schema}.limit_rule r WHERE r.subscription = p_subscription AND r.swept_at IS NULL FOR UPDATE SKIP LOCKED
    LOOP
        UPDATE ${schema}.limit_backlog b SET scope = ${schema}.limit_scope(changed, b.hold), spent_until = NULL
            WHERE b.subscription = p_subscription AND b.limit_name = changed.name
              AND (b.spent_until IS NOT NULL OR changed.per_tenant = (b.scope = changed.name));
        UPDATE ${schema}.limit_rule r SET swept_at = now() WHERE r.subscription = p_subscription AND r.name = changed.name;
    END LOOP;
    FOR planned IN SELECT p.* FROM ${schema}.plan_waking(p_subscription) p LOOP
        INSERT INTO ${schema}.limit_woken SELECT p_subscription, w.id, w.turn, planned.hold, planned.scope
            FROM ${schema}.wake_parked(p_subscription, planned.hold, least(planned.amount, budget)) w ON CONFLICT DO NOTHING;
        GET DIAGNOSTICS woken = ROW_COUNT;
        IF NOT ${schema}.drop_empty_backlog(p_subscription, planned.hold) THEN
            UPDATE ${schema}.limit_backlog b SET woken_at = clock_timestamp(), scope = planned.scope
                WHERE b.subscription = p_subscription AND b.hold = planned.hold;
        END IF;
        budget := budget - woken;
        EXIT WHEN budget = 0;
    END LOOP;
    UPDATE ${schema}.limit_rule r SET swept_at = now() WHERE r.subscription = p_subscription AND r.name IN (
        SELECT t.name FROM ${schema}.limit_rule t
            WHERE t.subscription = p_subscription AND t.swept_at NOT BETWEEN now() - interval '30 seconds' AND now()
            FOR UPDATE SKIP LOCKED);
END
$sql$;

-- The buckets of which an executor is short. All live shares have one key, so the planner would rather scan the table, with all the
-- versions that an old snapshot keeps.
CREATE OR REPLACE FUNCTION ${schema}.short_buckets(p_subscription text) RETURNS TABLE (bucket text)
    LANGUAGE sql STABLE SET enable_seqscan = off AS $sql$
    SELECT s.bucket FROM ${schema}.limit_share s WHERE s.subscription = ${schema}.share_key(p_subscription) AND s.short;
$sql$;

-- The limits for which rows wait now, with a row for each pattern. A name without a wildcard also gets patterns for its versions.
-- tenant is null for all tenants, and empty for the rows without one.
CREATE OR REPLACE FUNCTION ${schema}.binding_limits() RETURNS TABLE (subscription text, name text, pattern text, tenant text)
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $sql$
    SELECT r.subscription, r.name, p.pattern || CASE WHEN digit = 0 THEN '' ELSE '.v' || digit::text || '*' END, bound.tenant
        FROM ${schema}.limit_rule r, LATERAL (
            SELECT substring(s.bucket FROM '^[^/]*/[^/]*/(.*)$') AS tenant FROM ${schema}.short_buckets(r.subscription) s
                WHERE split_part(s.bucket, '/', 1) = r.name AND r.confirmed_at > now() - interval '70 seconds'
            UNION
            SELECT substring(b.scope FROM '^[^/]*/(.*)$') FROM ${schema}.limit_backlog b
                WHERE b.subscription = r.subscription AND b.limit_name = r.name) bound,
            unnest(r.patterns) AS p (pattern), generate_series(0, CASE WHEN strpos(p.pattern, '*') = 0 THEN 9 ELSE 0 END) AS digit;
$sql$;

-- The limits that running executors have, or for which rows are parked.
CREATE OR REPLACE FUNCTION ${schema}.list_limits()
    RETURNS TABLE (subscription text, name text, patterns text[], description text, binding boolean)
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT r.subscription, r.name, r.patterns, r.description, b.name IS NOT NULL FROM ${schema}.limit_rule r
        LEFT JOIN (SELECT DISTINCT l.subscription, l.name FROM ${schema}.binding_limits() l) b
            ON b.subscription = r.subscription AND b.name = r.name
        WHERE b.name IS NOT NULL OR r.confirmed_at > now() - interval '70 seconds'
        ORDER BY r.subscription, r.name;
$sql$;

-- After an upgrade, executors and roles that read commands need no new grant. If an administrator runs the upgrade, the owner of the
-- functions must still be able to use the tables.
DO $sql$
DECLARE
    home oid := pg_catalog.quote_ident(${schema_text})::regnamespace;
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT EXECUTE ON FUNCTION %1$I.sync_permits(text, uuid, bigint, jsonb, integer), %1$I.wake_limited(text), '
                                 '%1$I.confirm_limit(text, text, text[], text, integer, boolean, integer, bigint), '
                                 '%1$I.park_flow(text, text, text, text), %1$I.forget_limits(text) TO %2$s',
                                 ${schema_text}, a.grantee::regrole)
          FROM pg_catalog.pg_proc f, pg_catalog.aclexplode(f.proacl) a
         WHERE f.pronamespace = home AND f.proname = 'claim_command' AND a.grantee NOT IN (0, f.proowner)
        UNION
        SELECT pg_catalog.format('GRANT EXECUTE ON FUNCTION %1$I.list_limits(), %1$I.binding_limits() TO %2$s', ${schema_text}, a.grantee::regrole)
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE c.oid = ${command_text}::regclass AND a.privilege_type = 'SELECT' AND a.grantee NOT IN (0, c.relowner)
        UNION
        SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, f.proowner::regrole)
          FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_class c ON c.relnamespace = home AND c.relowner <> f.proowner
         WHERE f.oid = pg_catalog.format('%I.new_id()', ${schema_text})::regprocedure
           AND c.relname IN ('limit_rule', 'limit_executor', 'limit_share', 'limit_spent', 'limit_backlog', 'limit_woken')
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
