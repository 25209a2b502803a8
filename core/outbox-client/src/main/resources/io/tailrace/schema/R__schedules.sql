-- Declaring, pausing and removing schedules. R__schedule_runs.sql turns them into commands.
-- An application's open transaction may hold a schedule's row, so executors and operators never wait long for one.

-- Checks a definition and returns it as a row, with its digest. Only an executor can judge a cron expression or a zone in full.
CREATE OR REPLACE FUNCTION ${schema}.define_schedule(name text, command_name text, cron text, every interval, zone text,
        ordering_key text, payload json, tenant_id text, missed text, overlap text) RETURNS ${schema}.recurring_command
    LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    seconds numeric := extract(epoch FROM every);
    problem text;
    fields text[];
    hour_field integer;
    d ${schema}.recurring_command;
BEGIN
    SELECT name, command_name, btrim(regexp_replace(cron, E'\\s+', ' ', 'g')), every,
            CASE WHEN cron IS NOT NULL THEN coalesce(nullif(zone, ''), 'UTC') END,
            ordering_key, payload, tenant_id, coalesce(missed, 'once'), coalesce(overlap, 'wait')
        INTO d.name, d.command_name, d.cron, d.every, d.zone, d.ordering_key, d.payload, d.tenant_id, d.missed, d.overlap;
    fields := string_to_array(d.cron, ' ');
    hour_field := CASE cardinality(fields) WHEN 5 THEN 2 ELSE 3 END;
    problem := CASE
        WHEN name IS NULL OR name !~ '^[a-z0-9][a-z0-9_-]{0,99}$'
            THEN 'name must have 1 to 100 characters of a-z, 0-9, _ and -, and begin with a letter or digit'
        WHEN command_name IS NULL OR length(command_name) NOT BETWEEN 1 AND 200 THEN 'command_name must have 1 to 200 characters'
        WHEN num_nonnulls(cron, every) <> 1 THEN 'set either cron or every'
        -- Some migration tools take a question mark for a placeholder, so it stands as an escape.
        WHEN length(d.cron) > 256 OR d.cron !~ E'^(@[A-Za-z]+|[0-9A-Za-z*\u003F,/#-]+( [0-9A-Za-z*\u003F,/#-]+){4,6})$'
            THEN 'cron must be 5 to 7 fields such as 0 2 * * *, or a name such as @daily, in at most 256 characters'
        WHEN d.cron ~ '/[A-Za-z]' THEN 'cron must end after its fields; remove the command or zone'
        WHEN fields[hour_field] ~ '[A-Za-z#]|(^|[,-])0*(2[4-9]|[3-9][0-9]|[1-9][0-9]{2})' THEN 'the hour of cron must be 0 to 23'
        WHEN d.cron !~ '^@' AND array_to_string(fields[1:hour_field - 1], ',') ~ '[A-Za-z#]|(^|[,-])0*([6-9][0-9]|[1-9][0-9]{2})'
            THEN 'the minute and second of cron must be 0 to 59'
        WHEN extract(month FROM every) <> 0 OR extract(year FROM every) <> 0
            THEN 'every cannot count months or years, because their length varies; use cron'
        WHEN seconds NOT BETWEEN 1 AND 3650 * 86400 OR seconds <> trunc(seconds)
            THEN 'every must be whole seconds, from 1 second to 3650 days'
        WHEN every IS NOT NULL AND zone IS NOT NULL THEN 'zone has no effect with every; remove it, or use cron'
        WHEN length(zone) > 64 THEN 'zone must have at most 64 characters'
        WHEN length(ordering_key) NOT BETWEEN 1 AND 512 THEN 'ordering_key must have 1 to 512 characters'
        WHEN length(tenant_id) NOT BETWEEN 1 AND 64 THEN 'tenant_id must have 1 to 64 characters'
        WHEN length(payload::text) > 65536 THEN 'payload must have at most 65536 characters'
        WHEN d.missed NOT IN ('once', 'all', 'skip') THEN 'missed must be once, all or skip'
        WHEN d.overlap NOT IN ('wait', 'skip', 'allow') THEN 'overlap must be wait, skip or allow'
        WHEN d.missed = 'all' AND d.overlap = 'skip' THEN 'missed all contradicts overlap skip; set overlap to wait or allow'
    END;
    IF problem IS NOT NULL THEN
        RAISE invalid_parameter_value USING MESSAGE = 'declare_schedule: ' || problem;
    END IF;
    d.digest := encode(sha256(convert_to(json_build_array(command_name, d.cron, seconds::bigint, d.zone, ordering_key,
        payload::text, tenant_id, d.missed, d.overlap)::text, 'UTF8')), 'hex');
    RETURN d;
END
$sql$;

-- Inserts the schedule and returns null, or else locks the existing row and returns it.
CREATE OR REPLACE FUNCTION ${schema}.create_or_lock_schedule(d ${schema}.recurring_command) RETURNS ${schema}.recurring_command
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    stored ${schema}.recurring_command;
BEGIN
    LOOP
        SELECT * INTO stored FROM ${schema}.recurring_command s WHERE s.name = d.name FOR UPDATE;
        EXIT WHEN FOUND;
        INSERT INTO ${schema}.recurring_command (name, command_name, cron, every, zone, ordering_key, payload, tenant_id, missed, overlap,
                declared_by, digest, confirmed_at)
            VALUES (d.name, d.command_name, d.cron, d.every, d.zone, d.ordering_key, d.payload, d.tenant_id, d.missed, d.overlap,
                d.declared_by, d.digest, d.confirmed_at)
            ON CONFLICT DO NOTHING;
        EXIT WHEN FOUND;
    END LOOP;
    RETURN stored;
END
$sql$;

-- Replaces the definition of a locked row. A new timing counts from now, but a cursor that is due stays as one owed instant.
CREATE OR REPLACE FUNCTION ${schema}.change_schedule(d ${schema}.recurring_command) RETURNS void
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    moment timestamptz := clock_timestamp();
BEGIN
    UPDATE ${schema}.recurring_command s
        SET counted_from = greatest(moment, s.last_due_at), next_at = CASE WHEN s.next_at <= moment THEN s.next_at END
        WHERE s.name = d.name AND (s.cron, s.every, s.zone) IS DISTINCT FROM (d.cron, d.every, d.zone);
    UPDATE ${schema}.recurring_command s SET command_name = d.command_name, cron = d.cron, every = d.every, zone = d.zone,
            ordering_key = d.ordering_key, payload = d.payload, tenant_id = d.tenant_id, missed = d.missed, overlap = d.overlap,
            declared_by = d.declared_by, digest = d.digest, previous_digest = d.previous_digest, confirmed_at = d.confirmed_at,
            problem = NULL, revision = DEFAULT
        WHERE s.name = d.name;
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.require_sql_schedule(stored ${schema}.recurring_command) RETURNS void
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF stored.declared_by = 'executor' THEN
        RAISE object_not_in_prerequisite_state USING
            MESSAGE = format('schedule %s is declared by an executor, in its configuration or its code', stored.name),
            HINT = format('Change it there. Or delete it there, and then run "tailrace schedules remove %s".', stored.name);
    END IF;
END
$sql$;

-- Whether a running executor declares the stored definition. Executors confirm it about every 30 seconds.
CREATE OR REPLACE FUNCTION ${schema}.is_schedule_confirmed(confirmed_at timestamptz) RETURNS boolean
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT coalesce(confirmed_at > clock_timestamp() - interval '90 seconds', false);
$sql$;

-- Locks: the schedule's row, unless the answer is UNCHANGED at first sight.
CREATE OR REPLACE FUNCTION ${schema}.declare_schedule(name text, command_name text, cron text DEFAULT NULL,
        every interval DEFAULT NULL, zone text DEFAULT NULL, ordering_key text DEFAULT NULL, payload json DEFAULT NULL,
        tenant_id text DEFAULT NULL, missed text DEFAULT 'once', overlap text DEFAULT 'wait') RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    hidden text[] := ${schema}.hide_plans();
    d ${schema}.recurring_command :=
        ${schema}.define_schedule(name, command_name, cron, every, zone, ordering_key, payload, tenant_id, missed, overlap);
    stored ${schema}.recurring_command;
BEGIN
    IF hidden IS NOT NULL THEN
        RETURN ${schema}.restore_plans(hidden,
            ${schema}.declare_schedule(name, command_name, cron, every, zone, ordering_key, payload, tenant_id, missed, overlap));
    END IF;
    IF EXISTS (SELECT FROM ${schema}.recurring_command s WHERE s.name = d.name AND s.digest = d.digest AND s.declared_by = 'sql') THEN
        RETURN 'UNCHANGED';
    END IF;
    d.declared_by := 'sql';
    stored := ${schema}.create_or_lock_schedule(d);
    PERFORM ${schema}.require_sql_schedule(stored);
    IF stored.name IS NULL THEN
        RETURN 'CREATED';
    ELSIF stored.digest = d.digest THEN
        RETURN 'UNCHANGED';
    ELSIF stored.tenant_id <> coalesce(d.tenant_id, '') THEN
        RAISE unique_violation USING
            MESSAGE = format('declare_schedule: schedule %s belongs to another tenant, which would lose it', d.name),
            HINT = 'Put the tenant into the name. To take the schedule from its tenant, call remove_schedule first.';
    ELSIF stored.tenant_id IS NULL AND d.tenant_id IS NOT NULL THEN
        -- Often an application adds the tenant to its own schedule. The Java client logs this SQLSTATE.
        RAISE WARNING USING ERRCODE = '01T01', MESSAGE = format('declare_schedule: schedule %s had no tenant, and now runs only for '
            'a tenant. If both must run, declare them again, with the tenant in the name.', d.name);
    END IF;
    PERFORM ${schema}.change_schedule(d);
    RETURN 'CHANGED';
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.remove_schedule(name text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    hidden text[] := ${schema}.hide_plans();
    stored ${schema}.recurring_command;
BEGIN
    DELETE FROM ${schema}.recurring_command s WHERE s.name = remove_schedule.name RETURNING s.* INTO stored;
    PERFORM ${schema}.require_sql_schedule(stored);
    PERFORM ${schema}.restore_plans(hidden);
    RETURN stored.name IS NOT NULL;
END
$sql$;

-- An executor's declaration, which it repeats while it runs. Whether it replaces another executor's depends on its standing:
--   starting  yes, unless that one replaced it and is still confirmed, so an old process that restarts does not undo a rollout
--   steady    only if that one is no longer confirmed, as after a rollback
--   recent    no: the caller has not reached the database for long, so the other may not have been able to confirm
CREATE OR REPLACE FUNCTION ${schema}.adopt_schedule(name text, command_name text, cron text, every interval, zone text,
        ordering_key text, payload json, tenant_id text, missed text, overlap text, standing text) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '250ms' AS $sql$
DECLARE
    d ${schema}.recurring_command :=
        ${schema}.define_schedule(name, command_name, cron, every, zone, ordering_key, payload, tenant_id, missed, overlap);
    stored ${schema}.recurring_command;
BEGIN
    IF EXISTS (SELECT FROM ${schema}.recurring_command s WHERE s.name = d.name AND s.digest = d.digest
            AND s.confirmed_at BETWEEN clock_timestamp() - interval '30 seconds' AND clock_timestamp()) THEN
        RETURN 'UNCHANGED';
    END IF;
    d.declared_by := 'executor';
    d.confirmed_at := clock_timestamp();
    stored := ${schema}.create_or_lock_schedule(d);
    IF stored.name IS NULL THEN
        RETURN 'CREATED';
    ELSIF stored.declared_by = 'sql' THEN
        PERFORM ${schema}.change_schedule(d);
        RETURN 'TAKEN_OVER';
    ELSIF stored.digest = d.digest THEN
        UPDATE ${schema}.recurring_command s SET confirmed_at = d.confirmed_at WHERE s.name = d.name;
        RETURN 'UNCHANGED';
    ELSIF ${schema}.is_schedule_confirmed(stored.confirmed_at) THEN
        IF standing <> 'starting' OR stored.previous_digest = d.digest THEN
            RETURN 'OVERRULED';
        END IF;
        d.previous_digest := stored.digest;
    ELSIF standing = 'recent' THEN
        RETURN 'OVERRULED';
    END IF;
    PERFORM ${schema}.change_schedule(d);
    RETURN 'CHANGED';
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.pause_schedule(name text, "by" text DEFAULT NULL, note text DEFAULT NULL) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $sql$
BEGIN
    PERFORM FROM ${schema}.recurring_command s WHERE s.name = pause_schedule.name FOR UPDATE;
    IF NOT FOUND THEN
        RETURN 'NOT_FOUND';
    END IF;
    UPDATE ${schema}.recurring_command s SET paused_at = clock_timestamp(), paused_by = "by", pause_note = note, revision = DEFAULT
        WHERE s.name = pause_schedule.name AND s.paused_at IS NULL;
    RETURN CASE WHEN FOUND THEN 'OK' ELSE 'UNCHANGED' END;
END
$sql$;

-- Counts from now, so the instants of the pause are not made up.
CREATE OR REPLACE FUNCTION ${schema}.resume_schedule(name text) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $sql$
BEGIN
    PERFORM FROM ${schema}.recurring_command s WHERE s.name = resume_schedule.name FOR UPDATE;
    IF NOT FOUND THEN
        RETURN 'NOT_FOUND';
    END IF;
    UPDATE ${schema}.recurring_command s SET paused_at = NULL, paused_by = NULL, pause_note = NULL, next_at = NULL, unmet_since = NULL,
            counted_from = greatest(clock_timestamp(), s.last_due_at), revision = DEFAULT
        WHERE s.name = resume_schedule.name AND s.paused_at IS NOT NULL;
    RETURN CASE WHEN FOUND THEN 'OK' ELSE 'UNCHANGED' END;
END
$sql$;

-- Removes a schedule for an operator, unless a running executor would declare it again.
CREATE OR REPLACE FUNCTION ${schema}.drop_schedule(name text) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $sql$
BEGIN
    PERFORM FROM ${schema}.recurring_command s WHERE s.name = drop_schedule.name FOR UPDATE;
    IF NOT FOUND THEN
        RETURN 'NOT_FOUND';
    END IF;
    DELETE FROM ${schema}.recurring_command s WHERE s.name = drop_schedule.name AND NOT ${schema}.is_schedule_confirmed(s.confirmed_at);
    RETURN CASE WHEN FOUND THEN 'OK' ELSE 'STILL_DECLARED' END;
END
$sql$;

-- If an administrator runs the upgrade, the owner of the functions must still be able to write the tables.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, f.proowner::regrole)
            FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_class c ON c.relnamespace = f.pronamespace AND c.relowner <> f.proowner
            WHERE f.oid = pg_catalog.format('%I.new_id()', ${schema_text})::regprocedure
                AND c.relname IN ('recurring_command', 'recurring_occurrence')
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
