-- Turns schedules into commands, and records their outcomes. An executor reads a schedule, plans in Java and calls advance_schedule
-- with the revision that it read. So executors need no leader, and hold no lock between two calls. No function locks a command.

-- A schedule's unsettled occurrences with the present outcome of their commands. Dead ones count, because they can be replayed.
CREATE OR REPLACE FUNCTION ${schema}.open_occurrences(p_name text) RETURNS TABLE (command_id uuid, status text, finished_at timestamptz)
    LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    RETURN QUERY SELECT o.command_id, coalesce(c.status, nullif(o.status, 'PENDING'), 'UNKNOWN'),
            CASE c.status WHEN 'PENDING' THEN NULL WHEN 'DEAD' THEN c.failed_at ELSE coalesce(c.completed_at, o.finished_at) END
        FROM ${schema}.recurring_occurrence o
        LEFT JOIN LATERAL (SELECT t.status, t.failed_at, t.completed_at FROM ${command} t WHERE t.id = o.command_id LIMIT 1) c ON true
        WHERE o.schedule = p_name AND o.status IN ('PENDING', 'DEAD');
END
$sql$;

-- Newest first.
CREATE OR REPLACE FUNCTION ${schema}.list_occurrences(name text, max integer DEFAULT 100)
    RETURNS TABLE (command_id uuid, due_at timestamptz, manual boolean, status text, finished_at timestamptz)
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT o.command_id, o.due_at, o.manual, coalesce(live.status, o.status),
            CASE WHEN live.status IS NULL THEN o.finished_at ELSE live.finished_at END
        FROM ${schema}.recurring_occurrence o LEFT JOIN ${schema}.open_occurrences(name) live USING (command_id)
        WHERE o.schedule = name ORDER BY o.due_at DESC LIMIT max;
$sql$;

-- The named schedules, or else the first ones by name. STABLE, so that "pending" and "revision" come from one snapshot.
CREATE OR REPLACE FUNCTION ${schema}.list_schedules(names text[] DEFAULT NULL, max integer DEFAULT NULL)
    RETURNS TABLE (name text, command_name text, cron text, every interval, zone text, ordering_key text, payload json,
        tenant_id text, missed text, overlap text, state text, declared_by text, problem text, paused_at timestamptz, paused_by text,
        pause_note text, counted_from timestamptz, next_at timestamptz, last_due_at timestamptz, last_success_at timestamptz,
        overdue_ms bigint, skips bigint, pending integer, revision uuid, read_at timestamptz)
    LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $sql$
DECLARE
    moment timestamptz := clock_timestamp();
BEGIN
    RETURN QUERY SELECT s.name, s.command_name, s.cron, s.every, s.zone, s.ordering_key, s.payload, s.tenant_id, s.missed, s.overlap,
            CASE WHEN s.paused_at IS NOT NULL THEN 'PAUSED'
                WHEN s.problem IS NOT NULL THEN 'INVALID'
                WHEN s.declared_by = 'executor' AND NOT ${schema}.is_schedule_confirmed(s.confirmed_at) THEN 'UNDECLARED'
                WHEN s.next_at IS NULL THEN 'NEW'
                WHEN s.next_at = 'infinity' THEN 'ENDED'
                WHEN s.next_at <= moment AND p.count >= CASE s.overlap WHEN 'wait' THEN 1 WHEN 'allow' THEN 100 END THEN 'WAITING'
                ELSE 'ACTIVE' END,
            s.declared_by, s.problem, s.paused_at, s.paused_by, s.pause_note, s.counted_from, s.next_at, s.last_due_at,
            s.last_success_at, ${schema}.schedule_overdue_ms(s, moment), s.skips, p.count::integer, s.revision, moment
        FROM ${schema}.recurring_command s, LATERAL (SELECT count(*) FROM ${schema}.open_occurrences(s.name) o WHERE o.status = 'PENDING') p
        WHERE s.name = ANY (coalesce(names, ARRAY(SELECT t.name FROM ${schema}.recurring_command t ORDER BY t.name LIMIT max)))
        ORDER BY s.name LIMIT max;
END
$sql$;

-- For how long a schedule has owed a success.
CREATE OR REPLACE FUNCTION ${schema}.schedule_overdue_ms(s ${schema}.recurring_command, moment timestamptz) RETURNS bigint
    LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT CASE WHEN s.paused_at IS NOT NULL THEN 0
        ELSE (1000 * extract(epoch FROM moment - least(moment, s.unmet_since, coalesce(s.next_at, s.counted_from))))::bigint END;
$sql$;

-- The values of the gauges, worst first. Reads neither occurrences nor commands.
CREATE OR REPLACE FUNCTION ${schema}.measure_schedules(p_max integer)
    RETURNS TABLE (name text, invalid boolean, overdue_ms bigint, last_success_ms bigint)
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT s.name, s.problem IS NOT NULL AND s.paused_at IS NULL, ${schema}.schedule_overdue_ms(s, clock_timestamp()),
            ${schema}.millis(s.last_success_at)
        FROM ${schema}.recurring_command s ORDER BY 2 DESC, 3 DESC, 1 LIMIT p_max;
$sql$;

-- The schedules that an executor with these declarations should plan, oldest first. Index: (next_at).
CREATE OR REPLACE FUNCTION ${schema}.due_schedules(p_declared text[], p_with_invalid boolean) RETURNS SETOF text
    LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    moment timestamptz := clock_timestamp();
BEGIN
    RETURN QUERY SELECT s.name FROM ${schema}.recurring_command s
        WHERE s.paused_at IS NULL AND (s.declared_by = 'sql' OR s.name = ANY (p_declared))
            AND (s.next_at IS NULL OR s.next_at <= moment) AND (s.problem IS NULL OR p_with_invalid)
        ORDER BY s.next_at, s.name;
END
$sql$;

-- Returns the command's id, or null if the instant has one already. The caller has locked the schedule.
CREATE OR REPLACE FUNCTION ${schema}.insert_occurrence(s ${schema}.recurring_command, p_due_at timestamptz, p_manual boolean) RETURNS uuid
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    row_id uuid := ${schema}.new_id();
BEGIN
    INSERT INTO ${schema}.recurring_occurrence (command_id, schedule, due_at, manual) VALUES (row_id, s.name, p_due_at, p_manual)
        ON CONFLICT DO NOTHING;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;
    -- With a dot, because a header that begins with "tailrace-" makes a row malformed.
    INSERT INTO ${command} (id, command_name, ordering_key, payload, tenant_id, run_at, headers)
        VALUES (row_id, s.command_name, s.ordering_key, s.payload, s.tenant_id, p_due_at, json_strip_nulls(json_build_object(
            'tailrace.schedule', s.name,
            'tailrace.occurrence', (to_json(p_due_at AT TIME ZONE 'UTC') #>> '{}') || 'Z',
            'tailrace.manual', CASE WHEN p_manual THEN 'true' END)));
    RETURN row_id;
END
$sql$;

-- Carries out a plan, whose instants are in order. Returns false if the schedule has changed since it was read, or is locked.
CREATE OR REPLACE FUNCTION ${schema}.advance_schedule(
        p_name text, p_revision uuid, p_due timestamptz[], p_next_at timestamptz, p_skipped boolean) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    stored ${schema}.recurring_command;
    due timestamptz;
BEGIN
    SELECT * INTO stored FROM ${schema}.recurring_command s
        WHERE s.name = p_name AND s.revision = p_revision AND s.paused_at IS NULL FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    FOREACH due IN ARRAY p_due LOOP
        PERFORM ${schema}.insert_occurrence(stored, due, false);
    END LOOP;
    UPDATE ${schema}.recurring_command s SET next_at = p_next_at, last_due_at = greatest(s.last_due_at, due), problem = NULL,
            unmet_since = least(s.unmet_since, p_due[1], CASE WHEN p_skipped THEN coalesce(s.next_at, clock_timestamp()) END),
            skips = s.skips + p_skipped::integer, revision = DEFAULT
        WHERE s.name = p_name;
    RETURN true;
END
$sql$;

-- Records why an executor cannot read a definition. Cursor and revision stay, because another executor may be able to.
-- Only while the schedule is due, because no executor would look at it again before.
CREATE OR REPLACE FUNCTION ${schema}.reject_schedule(p_name text, p_revision uuid, p_problem text) RETURNS void
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    UPDATE ${schema}.recurring_command s SET problem = p_problem WHERE s.name = (
        SELECT t.name FROM ${schema}.recurring_command t
            WHERE t.name = p_name AND t.revision = p_revision AND t.problem IS NULL
                AND (t.next_at IS NULL OR t.next_at <= clock_timestamp()) FOR UPDATE SKIP LOCKED);
$sql$;

-- Inserts an extra occurrence, also during a pause. The new revision voids any plan that counted the pending ones before.
CREATE OR REPLACE FUNCTION ${schema}.run_schedule_now(name text) RETURNS TABLE (outcome text, command_id uuid)
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $sql$
DECLARE
    stored ${schema}.recurring_command;
BEGIN
    SELECT * INTO stored FROM ${schema}.recurring_command s WHERE s.name = run_schedule_now.name FOR UPDATE;
    SELECT o.command_id INTO command_id FROM ${schema}.open_occurrences(stored.name) o WHERE o.status = 'PENDING' LIMIT 1;
    IF stored.name IS NULL THEN
        outcome := 'NOT_FOUND';
    ELSIF command_id IS NOT NULL AND stored.overlap <> 'allow' THEN
        outcome := 'PENDING';
    ELSE
        outcome := 'OK';
        command_id := ${schema}.insert_occurrence(stored, clock_timestamp(), true);
        UPDATE ${schema}.recurring_command s SET unmet_since = coalesce(s.unmet_since, clock_timestamp()), revision = DEFAULT
            WHERE s.name = stored.name;
    END IF;
    RETURN NEXT;
END
$sql$;

-- Copies the outcomes of commands, and keeps each schedule's last 100 occurrences and its pending ones.
-- Locks: the schedules with a new outcome. Locked ones are left to the next call.
CREATE OR REPLACE FUNCTION ${schema}.settle_schedules(p_with_dead boolean) RETURNS void
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $sql$
DECLARE
    changed text;
    succeeded_at timestamptz;
BEGIN
    FOR changed IN SELECT s.name FROM ${schema}.recurring_command s WHERE s.name IN (
                SELECT o.schedule FROM ${schema}.recurring_occurrence o
                    WHERE (o.status = 'PENDING' OR (p_with_dead AND o.status = 'DEAD'))
                        -- The loss of its command changes a pending occurrence, but not a dead one.
                        AND o.status <> coalesce((SELECT c.status FROM ${command} c WHERE c.id = o.command_id), 'DEAD'))
            LIMIT 1000 FOR UPDATE SKIP LOCKED
    LOOP
        WITH settled AS (
            UPDATE ${schema}.recurring_occurrence o SET status = live.status, finished_at = live.finished_at
                FROM ${schema}.open_occurrences(changed) live
                WHERE o.schedule = changed AND o.command_id = live.command_id AND o.status <> live.status
                RETURNING o.status, o.finished_at)
        SELECT max(coalesce(finished_at, clock_timestamp())) INTO succeeded_at FROM settled WHERE status = 'COMPLETED';
        UPDATE ${schema}.recurring_command s SET last_success_at = greatest(s.last_success_at, succeeded_at), unmet_since = (
                SELECT min(o.due_at) FROM ${schema}.recurring_occurrence o
                    WHERE o.schedule = changed AND (o.status = 'PENDING' OR o.due_at > (
                        SELECT max(t.due_at) FROM ${schema}.recurring_occurrence t WHERE t.schedule = changed AND t.status = 'COMPLETED')))
            WHERE s.name = changed AND succeeded_at IS NOT NULL;
        DELETE FROM ${schema}.recurring_occurrence o WHERE o.schedule = changed AND o.status <> 'PENDING' AND o.due_at < (
            SELECT t.due_at FROM ${schema}.recurring_occurrence t WHERE t.schedule = changed ORDER BY t.due_at DESC OFFSET 99 LIMIT 1);
    END LOOP;
END
$sql$;

-- Restarts the schedules that a wrong clock took more than a day into the future, and returns their names. It forgets their future
-- occurrences, which would block or replace the real ones.
CREATE OR REPLACE FUNCTION ${schema}.rewind_schedules() RETURNS SETOF text
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    WITH rewound AS (
        UPDATE ${schema}.recurring_command s SET counted_from = DEFAULT, next_at = NULL, last_due_at = NULL, unmet_since = NULL,
                last_success_at = CASE WHEN s.last_success_at <= clock_timestamp() THEN s.last_success_at END, revision = DEFAULT
            WHERE s.name IN (SELECT t.name FROM ${schema}.recurring_command t
                WHERE greatest(t.counted_from, t.last_due_at) > clock_timestamp() + interval '24 hours' FOR UPDATE SKIP LOCKED)
            RETURNING s.name
    ), forgotten AS (
        DELETE FROM ${schema}.recurring_occurrence o USING rewound r WHERE o.schedule = r.name AND o.due_at > clock_timestamp()
    )
    SELECT r.name FROM rewound r;
$sql$;
