-- How applications and operators schedule and change commands. R__command_claims.sql explains the terms.

-- Tells the router about a change, with a transactional WAL message that is ordered with the inserts.
CREATE OR REPLACE FUNCTION ${schema}.emit_control(act text, command ${command}) RETURNS void
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.write_control(json_build_object(
        'schema', ${schema_text}::text, -- Every engine on this database receives the message.
        'act', act,
        'id', command.id,
        'name', command.command_name,
        'key', command.ordering_key,
        'turn', command.turn,
        'place', command.place,
        'runAt', ${schema}.millis(coalesce(command.not_before, command.run_at))));
$sql$;

-- Whether this transaction runs the command. Any role can write the setting, so it counts only for roles that may update the table.
-- Checks the session's role, because current_user is the owner inside a SECURITY DEFINER function.
CREATE OR REPLACE FUNCTION ${schema}.is_run_here(p_id uuid) RETURNS boolean
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT coalesce(current_setting('tailrace.running_command', true) = p_id::text, false)
        AND has_table_privilege(coalesce(nullif(current_setting('role'), 'none'), session_user)::name, ${command_text}, 'UPDATE');
$sql$;

-- Locks a command for a change. Returns OK with the row, NOT_FOUND or RUNNING.
-- Locks: the row, and if it is pending with a dedup_key, advisory (commands, id).
CREATE OR REPLACE FUNCTION ${schema}.take_command(id uuid, OUT outcome text, OUT command ${command})
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
BEGIN
    SELECT c.* INTO command FROM ${command} c WHERE c.id = take_command.id FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        PERFORM FROM ${command} c WHERE c.id = take_command.id;
        outcome := CASE WHEN FOUND THEN 'RUNNING' ELSE 'NOT_FOUND' END;
    ELSIF command.status = 'PENDING' AND (command.claimed_until > clock_timestamp()
            -- schedule_command told an open transaction that the command will run.
            OR command.dedup_key IS NOT NULL AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', take_command.id)))
            -- A handler cannot change the command that it is running.
            OR ${schema}.is_run_here(take_command.id) THEN
        outcome := 'RUNNING';
    ELSE
        outcome := 'OK';
    END IF;
END
$sql$;

-- Refuses a row that breaks a limit, with the error of the constraint that V001 or V012 has for it. PostgreSQL tests constraints in
-- the order of their names. row_name is null for a row that may have any size; root is the table's name, relation that of a partition.
-- The triggers of R__inserts.sql call it. So do the functions below before a change that ends a large command's exemption, because
-- an upgraded table still has the constraint, whose error would quote the stored row to the caller.
CREATE OR REPLACE FUNCTION ${schema}.check_row(r anyelement, row_name text, max_attempts integer, root text, home name, relation name)
    RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    rule text := CASE
        WHEN length(r.causation_id) > 64 THEN '_causation_id_check'
        WHEN num_nonnulls(r.payload, r.payload_binary) > 1 THEN '_check'
        WHEN length(r.content_type) > 255 THEN '_content_type_check'
        WHEN length(r.correlation_id) > 64 THEN '_correlation_id_check'
        WHEN max_attempts < 1 THEN '_max_attempts_check'
        WHEN length(r.ordering_key) > 512 THEN '_ordering_key_check'
        WHEN length(r.tenant_id) > 64 THEN '_tenant_id_check'
        WHEN length(r.traceparent) > 128 THEN '_traceparent_check'
        WHEN length(r.user_id) > 64 THEN '_user_id_check'
        WHEN length(r.user_roles) > 512 THEN '_user_roles_check' END;
BEGIN
    IF rule IS NOT NULL THEN
        -- The cast shortens a long table name, as PostgreSQL does when it names a constraint.
        rule := substr((rule || root)::name, length(rule) + 1) || rule;
    ELSIF octet_length(row_name)::bigint + coalesce(octet_length(r.headers::text), 0) + coalesce(octet_length(r.payload::text), 0)
            + 2::bigint * coalesce(octet_length(r.payload_binary), 0) > 67108864 THEN
        rule := 'row_size_check';
    ELSE
        RETURN;
    END IF;
    RAISE check_violation USING CONSTRAINT = rule, TABLE = relation, SCHEMA = home,
        MESSAGE = format('new row for relation "%s" violates check constraint "%s"', relation, rule);
END
$sql$;

-- Cancels a pending command that is not running.
CREATE OR REPLACE FUNCTION ${schema}.cancel_command(id uuid) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    hidden text[] := ${schema}.hide_plans();
    taken record;
    command ${command}%ROWTYPE;
BEGIN
    IF hidden IS NOT NULL THEN
        RETURN ${schema}.restore_plans(hidden, ${schema}.cancel_command(cancel_command.id));
    END IF;
    SELECT * INTO taken FROM ${schema}.take_command(cancel_command.id);
    command := taken.command;
    IF taken.outcome <> 'OK' THEN
        RETURN taken.outcome;
    ELSIF command.status <> 'PENDING' THEN
        RETURN 'NOT_PENDING';
    ELSIF command.claim_token = command.id AND command.claimed_until IS NULL THEN
        -- Its endpoint is still working.
        RETURN 'RUNNING';
    END IF;
    UPDATE ${command} c SET status = 'CANCELLED', completed_at = clock_timestamp(), not_before = NULL, hold = NULL
        WHERE c.id = cancel_command.id RETURNING c.* INTO command;
    PERFORM ${schema}.emit_control('cancel', command);
    RETURN 'OK';
END
$sql$;

-- Changes run_at of a pending command. A command that is due keeps its place. A postponed one loses it, so its key continues. An
-- expired lease ends and uses an attempt, unless it is a reservation.
CREATE OR REPLACE FUNCTION ${schema}.move_command(act text, id uuid, run_at timestamptz) RETURNS text
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    taken record;
    command ${command}%ROWTYPE;
    leaves boolean;
BEGIN
    SELECT * INTO taken FROM ${schema}.take_command(move_command.id);
    command := taken.command;
    IF taken.outcome <> 'OK' THEN
        RETURN taken.outcome;
    ELSIF command.status <> 'PENDING' THEN
        RETURN 'NOT_PENDING';
    END IF;
    leaves := command.place IS NOT NULL AND move_command.run_at > clock_timestamp();
    IF leaves OR command.place IS NULL THEN
        PERFORM ${schema}.check_row(command, command.command_name, NULL, ${command_name_text}, ${schema_text}, ${command_name_text});
    END IF;
    IF leaves THEN
        -- The first of two messages, each with its own revision. It makes the router dispatch the row at its old place. The executor
        -- then finds no place and tells the router to remove the row from the queue.
        command.turn := command.turn + 1;
        command.not_before := clock_timestamp();
        PERFORM ${schema}.emit_control(move_command.act, command);
    END IF;
    UPDATE ${command} c SET
            run_at = move_command.run_at,
            turn = CASE WHEN c.place IS NULL THEN c.turn WHEN leaves THEN c.turn + 2 ELSE c.turn + 1 END,
            place = CASE WHEN leaves THEN NULL ELSE c.place END,
            not_before = CASE WHEN c.place IS NULL THEN c.not_before WHEN NOT leaves THEN move_command.run_at END,
            hold = NULL,
            attempts = CASE WHEN c.claim_token <> c.id THEN c.attempts + 1 ELSE c.attempts END,
            first_failed_at = CASE WHEN c.claim_token <> c.id THEN coalesce(c.first_failed_at, clock_timestamp()) ELSE c.first_failed_at END,
            failed_at = CASE WHEN c.claim_token <> c.id THEN clock_timestamp() ELSE c.failed_at END,
            last_error = CASE WHEN c.claim_token <> c.id THEN
                'ClaimExpired: the worker did not renew its lease; the effect may or may not have happened' ELSE c.last_error END,
            claim_token = NULL,
            claimed_until = NULL
        WHERE c.id = move_command.id RETURNING c.* INTO command;
    PERFORM ${schema}.emit_control(move_command.act, command);
    RETURN 'OK';
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.reschedule_command(id uuid, run_at timestamptz) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    hidden text[] := ${schema}.hide_plans();
BEGIN
    IF run_at IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'reschedule_command: run_at is null; give a time, or call cancel_command';
    END IF;
    RETURN ${schema}.restore_plans(hidden, ${schema}.move_command('reschedule', id, run_at));
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.run_command_now(id uuid) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    hidden text[] := ${schema}.hide_plans();
BEGIN
    RETURN ${schema}.restore_plans(hidden, ${schema}.move_command('run-now', id, clock_timestamp()));
END
$sql$;

-- Cancels a command and inserts a copy. A null payload or run_at keeps the old value. new_id is null unless the outcome is OK.
CREATE OR REPLACE FUNCTION ${schema}.replace_command(
        id uuid, payload json DEFAULT NULL, run_at timestamptz DEFAULT NULL, OUT outcome text, OUT new_id uuid)
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    hidden text[] := ${schema}.hide_plans();
    command ${command}%ROWTYPE;
BEGIN
    -- The row stays locked, so the copy below is of the cancelled version.
    outcome := ${schema}.cancel_command(replace_command.id);
    IF outcome = 'OK' THEN
        SELECT c.* INTO command FROM ${command} c WHERE c.id = replace_command.id;
        IF replace_command.payload IS NOT NULL THEN
            command.payload := replace_command.payload;
            command.payload_binary := NULL;
        END IF;
        PERFORM ${schema}.check_row(command, command.command_name, NULL, ${command_name_text}, ${schema_text}, ${command_name_text});
        INSERT INTO ${command} (command_name, ordering_key, payload, payload_binary, content_type, headers, run_at, dedup_key,
                max_attempts, tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
            SELECT c.command_name, c.ordering_key, coalesce(replace_command.payload, c.payload),
                CASE WHEN replace_command.payload IS NULL THEN c.payload_binary END, c.content_type, c.headers,
                coalesce(nullif(replace_command.run_at, '0001-01-01 00:00:00+00'), c.run_at), c.dedup_key,
                c.max_attempts, c.tenant_id, c.user_id, c.user_roles, c.correlation_id, c.causation_id, c.traceparent
            FROM ${command} c WHERE c.id = replace_command.id
            RETURNING id INTO new_id;
    END IF;
    PERFORM ${schema}.restore_plans(hidden);
END
$sql$;

-- The other dedup_key of a pair. on_duplicate => 'queue' uses both, because the unique index allows one pending command for each.
CREATE OR REPLACE FUNCTION ${schema}.paired_dedup_key(p_key text) RETURNS text
    LANGUAGE sql IMMUTABLE STRICT SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT CASE WHEN starts_with(p_key, 'tailrace.next:') THEN substr(p_key, 15) ELSE 'tailrace.next:' || p_key END;
$sql$;

-- Replays a dead command: makes it pending at its old place and resets its attempts. Keeps last_error and reason. Returns DUPLICATE
-- if another pending command of its tenant has its dedup_key, or the other key of the pair. But a command that waits behind the dead
-- one cannot do the work instead, so then both run, and the dead command gives up a dedup_key that they share.
CREATE OR REPLACE FUNCTION ${schema}.requeue_command(id uuid) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    hidden text[] := ${schema}.hide_plans();
    taken record;
    command ${command}%ROWTYPE;
    duplicate uuid;
BEGIN
    IF hidden IS NOT NULL THEN
        RETURN ${schema}.restore_plans(hidden, ${schema}.requeue_command(requeue_command.id));
    END IF;
    SELECT * INTO taken FROM ${schema}.take_command(requeue_command.id);
    command := taken.command;
    IF taken.outcome <> 'OK' THEN
        RETURN taken.outcome;
    ELSIF command.status <> 'DEAD' THEN
        RETURN 'NOT_DEAD';
    END IF;
    IF command.dedup_key IS NOT NULL AND NOT command.halts
            AND ${schema}.pending_command(${schema}.paired_dedup_key(command.dedup_key), concat(command.tenant_id)) IS NOT NULL THEN
        RETURN 'DUPLICATE';
    END IF;
    IF command.place IS NULL THEN
        PERFORM ${schema}.check_row(command, command.command_name, NULL, ${command_name_text}, ${schema_text}, ${command_name_text});
    END IF;
    -- The UPDATE waits for an open transaction that has inserted a duplicate. Only a second look can see that row.
    FOR look IN 1 .. 2 LOOP
        IF command.dedup_key IS NOT NULL AND command.halts THEN
            duplicate := ${schema}.pending_command(command.dedup_key, concat(command.tenant_id));
            IF EXISTS (SELECT FROM ${command} c WHERE c.id = duplicate AND c.ordering_key = command.ordering_key) THEN
                command.dedup_key := NULL;
            END IF;
        END IF;
        BEGIN
            -- A request that committed after the command died must not cancel the replay.
            DELETE FROM ${schema}.cancel_request r WHERE r.id = requeue_command.id;
            UPDATE ${command} c SET status = 'PENDING', turn = c.turn + 1, attempts = 0, not_before = clock_timestamp(), hold = NULL,
                    claim_token = NULL, claimed_until = NULL, announced_at = NULL, completed_at = NULL, halts = false,
                    dedup_key = command.dedup_key
                WHERE c.id = requeue_command.id RETURNING c.* INTO command;
            PERFORM ${schema}.emit_control('requeue', command);
            RETURN 'OK';
        EXCEPTION WHEN unique_violation THEN
            NULL;
        END;
    END LOOP;
    RETURN 'DUPLICATE';
END
$sql$;

-- Lets a stopped key continue without its dead command, which can still be requeued later. The higher revision keeps late messages
-- from stopping the key again. Also notifies the router if the row does not stop its key. Returns NOT_HALTED if the command has no
-- key, and NOT_HEAD if an earlier command blocks the key.
CREATE OR REPLACE FUNCTION ${schema}.skip_command(id uuid) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    hidden text[] := ${schema}.hide_plans();
    taken record;
    command ${command}%ROWTYPE;
BEGIN
    IF hidden IS NOT NULL THEN
        RETURN ${schema}.restore_plans(hidden, ${schema}.skip_command(skip_command.id));
    END IF;
    SELECT * INTO taken FROM ${schema}.take_command(skip_command.id);
    command := taken.command;
    IF taken.outcome <> 'OK' THEN
        RETURN taken.outcome;
    ELSIF command.status <> 'DEAD' THEN
        RETURN 'NOT_DEAD';
    ELSIF command.ordering_key IS NULL THEN
        RETURN 'NOT_HALTED';
    ELSIF ${schema}.waiting_before(command.ordering_key, command.place, command.id) IS NOT NULL THEN
        RETURN 'NOT_HEAD';
    END IF;
    UPDATE ${command} c SET turn = c.turn + 1, halts = false WHERE c.id = skip_command.id RETURNING c.* INTO command;
    PERFORM ${schema}.emit_control('skip', command);
    RETURN 'OK';
END
$sql$;

-- The id of the tenant's pending command with a dedup_key. The tenant is '' for commands without one. If it is null, any command counts
-- whose key is stored exactly as given.
CREATE OR REPLACE FUNCTION ${schema}.pending_command(p_key text, p_tenant text) RETURNS uuid
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    RETURN (${schema}.search_tenant_index(p_key, p_tenant)).id;
END
$sql$;

-- The same for any tenant.
CREATE OR REPLACE FUNCTION ${schema}.pending_command(p_key text) RETURNS uuid
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    RETURN ${schema}.pending_command(p_key, NULL);
END
$sql$;

-- Keeps a pending command from starting before this transaction ends. Returns false if it has started or finished.
-- Locks: advisory (commands, id), shared, without waiting.
CREATE OR REPLACE FUNCTION ${schema}.keep_waiting(p_id uuid) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF NOT pg_try_advisory_xact_lock_shared(${schema}.lock_key('commands', p_id)) THEN
        RETURN false;
    END IF;
    -- No run can start now. Read the row again to see whether one started before the lock.
    RETURN EXISTS (SELECT FROM ${command} c WHERE c.id = p_id AND c.status = 'PENDING' AND c.claim_token IS NULL);
END
$sql$;

-- Does for a duplicate that is not leased what cancel_command or keep_waiting would do, but without the index on id. At SERIALIZABLE,
-- a read of an index conflicts with every insert into the same page, and the newest ids all share one. The snapshot of that level keeps
-- the row's address valid. Returns false if the caller must use those functions.
CREATE OR REPLACE FUNCTION ${schema}.meet_duplicate(p_key text, p_tenant text, p_name text, p_mode text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp SET jit = off SET enable_seqscan = off AS $sql$
DECLARE
    address tid := (${schema}.search_tenant_index(p_key, p_tenant)).address;
    seen record;
    command ${command}%ROWTYPE;
BEGIN
    SELECT c.id, c.command_name INTO seen FROM ${command} c WHERE c.ctid = address AND c.claim_token IS NULL AND c.claimed_until IS NULL;
    IF NOT FOUND OR EXISTS (SELECT FROM ${schema}.cancel_request r WHERE r.id = seen.id) THEN
        RETURN false;
    ELSIF p_mode <> 'replace' THEN
        IF NOT pg_try_advisory_xact_lock_shared(${schema}.lock_key('commands', seen.id)) THEN
            RETURN false;
        END IF;
        PERFORM ${schema}.warn_of_other_name(seen.id, p_name) WHERE p_mode = 'ignore' AND seen.command_name <> p_name;
        RETURN true;
    END IF;
    PERFORM FROM ${command} c WHERE c.ctid = address FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN false;
    ELSIF NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', seen.id)) THEN
        RETURN false;
    END IF;
    UPDATE ${command} c SET status = 'CANCELLED', completed_at = clock_timestamp(), not_before = NULL, hold = NULL
        WHERE c.ctid = address RETURNING c.* INTO command;
    PERFORM ${schema}.emit_control('cancel', command);
    RETURN true;
END
$sql$;

-- Looks at a tenant's pair of dedup_keys for on_duplicate => 'queue'. Returns the first of these that exists:
--   waiting   a command that will start after this transaction
--   free_key  the key under which to insert one
--   running   a command that is in use; then the other one is too
-- A command that awaits a retry counts as running, unless no key is free. A webhook's receiver may have finished the first attempt
-- after its timeout, and then ignores the retry.
-- All callers during one run find the same free key, so the unique index lets one of them insert, and the others then find its row.
CREATE OR REPLACE FUNCTION ${schema}.find_queued(p_key text, p_tenant text, OUT waiting uuid, OUT free_key text, OUT running uuid)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    pair text[] := ARRAY[p_key, ${schema}.paired_dedup_key(p_key)];
    started uuid[] := '{}';
    key text;
    pending uuid;
BEGIN
    FOREACH key IN ARRAY pair LOOP
        pending := ${schema}.pending_command(key, p_tenant);
        IF pending IS NULL THEN
            free_key := coalesce(free_key, key);
        -- A handler holds its own command's lock, and would take it for a waiting one. A forged setting only adds a run.
        ELSIF pending::text = current_setting('tailrace.running_command', true) OR ${schema}.is_cancel_requested(pending) THEN
            running := pending;
        ELSIF EXISTS (SELECT FROM ${command} c WHERE c.id = pending AND num_nonnulls(c.claim_token, c.claimed_until, c.last_error) > 0) THEN
            running := pending;
            started := started || pending;
        ELSIF ${schema}.keep_waiting(pending) THEN
            waiting := pending;
            RETURN;
        ELSE
            running := pending;
        END IF;
    END LOOP;
    FOREACH key IN ARRAY pair LOOP
        EXIT WHEN free_key IS NOT NULL;
        pending := ${schema}.pending_command(key, p_tenant);
        IF ${schema}.cancel_if_requested(pending) THEN
            free_key := key;
        ELSIF pending = ANY (started) AND ${schema}.keep_waiting(pending) THEN
            waiting := pending;
            RETURN;
        END IF;
    END LOOP;
END
$sql$;

-- The same for any tenant.
CREATE OR REPLACE FUNCTION ${schema}.find_queued(p_key text, OUT waiting uuid, OUT free_key text, OUT running uuid)
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT * FROM ${schema}.find_queued(p_key, NULL);
$sql$;

-- The trigger zz_tailrace_dedup. It is apart from fill_command, because it needs the owner's privileges. It tells schedule_command what
-- an application's triggers have made of a row: the tenant of a trial row by an error, and the key and tenant of a row that ON CONFLICT
-- has skipped by two settings. Every name MUST be qualified, as R__inserts.sql explains.
-- It stands in this file, so that a migration replaces it and schedule_command in one transaction.
CREATE OR REPLACE FUNCTION ${schema}.scope_dedup_key() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $sql$
BEGIN
    IF pg_catalog.current_setting('tailrace.trial_depth', true) OPERATOR(pg_catalog.=) pg_catalog.pg_trigger_depth()::pg_catalog.text THEN
        RAISE SQLSTATE 'TR001' USING MESSAGE = pg_catalog.concat(NEW.tenant_id);
    END IF;
    PERFORM pg_catalog.set_config('tailrace.stored_dedup_key', NEW.dedup_key, true),
        pg_catalog.set_config('tailrace.stored_tenant', pg_catalog.concat(NEW.tenant_id), true);
    RETURN NEW;
END
$sql$;

-- Inserts a command (SCHEDULED). If another of its tenant is pending under the dedup_key, the outcome is:
--   REJECTED, IGNORED  with the pending id; that command does not start before the caller's transaction ends
--   REPLACED           the pending command was cancelled
--   RUNNING            with the pending id; it still ran after half a second and may not see the caller's changes
-- Raises an error instead of IGNORED if the pending command has another name.
-- When a handler schedules its own successor, the running command is completed first. A command whose cancellation was requested
-- will not run again, so it is cancelled first. 'queue' is 'ignore', except that it inserts behind a running command.
-- Locks: advisory (commands, pending id), shared; for 'replace' those of take_command.
CREATE OR REPLACE FUNCTION ${schema}.schedule_command(
        command_name text, dedup_key text, on_duplicate text DEFAULT 'reject', run_at timestamptz DEFAULT NULL,
        ordering_key text DEFAULT NULL, payload json DEFAULT NULL, payload_binary bytea DEFAULT NULL,
        content_type text DEFAULT NULL, headers json DEFAULT NULL, max_attempts integer DEFAULT NULL,
        tenant_id text DEFAULT NULL, user_id text DEFAULT NULL, user_roles text DEFAULT NULL,
        correlation_id text DEFAULT NULL, causation_id text DEFAULT NULL, traceparent text DEFAULT NULL,
        id uuid DEFAULT NULL, OUT outcome text, OUT scheduled uuid)
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    hidden text[] := ${schema}.hide_plans();
    wanted uuid := coalesce(nullif(schedule_command.id, '00000000-0000-0000-0000-000000000000'), ${schema}.new_id());
    patience timestamptz := clock_timestamp() + interval '500 milliseconds';
    free_key text := nullif(schedule_command.dedup_key, '');
    stored_key text;
    pair_key text := free_key;
    tenant text := concat(schedule_command.tenant_id);
    -- A key for all tenants also matches the command that was scheduled before the application added the prefix. An older snapshot
    -- could show that command as pending after its run.
    former_key text := CASE WHEN starts_with(free_key, 'tailrace.all:') AND current_setting('transaction_isolation') = 'read committed'
        THEN substr(free_key, 14) END;
    waiting uuid;
    pending uuid;
    -- The version of a row that was seen running.
    running uuid;
    running_xmin xid;
    replaced boolean := false;
    misses integer := 0;
BEGIN
    IF hidden IS NOT NULL THEN
        SELECT * INTO outcome, scheduled FROM ${schema}.schedule_command(command_name, dedup_key, on_duplicate, run_at, ordering_key,
            payload, payload_binary, content_type, headers, max_attempts, tenant_id, user_id, user_roles, correlation_id,
            causation_id, traceparent, id);
        PERFORM ${schema}.restore_plans(hidden);
        RETURN;
    END IF;
    -- With both NULL it is a plain INSERT, so one statement can schedule commands with and without a dedup_key in order.
    IF free_key IS NULL AND on_duplicate IS NOT NULL OR on_duplicate NOT IN ('reject', 'ignore', 'replace', 'queue') THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'schedule_command: dedup_key is required, and on_duplicate must be reject, ignore, replace or queue';
    ELSIF on_duplicate = 'queue' AND schedule_command.ordering_key IS NULL THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'schedule_command: queue needs an ordering_key, which keeps the next run from starting before the current one ends';
    ELSIF on_duplicate = 'queue' AND current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'schedule_command: queue needs READ COMMITTED, because an older snapshot can show a finished command as waiting';
    ELSIF on_duplicate = 'queue' THEN
        -- 'queue' looks for the tenant's commands before it inserts. An application's BEFORE INSERT trigger for each row (type 7) may
        -- set the tenant, so a trial row passes such triggers first. zz_tailrace_dedup ends the trial, which undoes their effects.
        IF EXISTS (SELECT FROM pg_trigger t WHERE t.tgrelid = ${command_text}::regclass AND t.tgtype & 7 = 7 AND t.tgenabled <> 'D'
                AND t.tgname NOT IN ('fill_command', 'zz_tailrace_dedup')) THEN
            BEGIN
                PERFORM set_config('tailrace.trial_depth', (pg_trigger_depth() + 1)::text, true);
                INSERT INTO ${command} (id, command_name, ordering_key, payload, payload_binary, content_type, headers, run_at,
                        dedup_key, max_attempts, tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
                    VALUES (wanted, schedule_command.command_name, schedule_command.ordering_key, schedule_command.payload,
                        schedule_command.payload_binary, schedule_command.content_type, schedule_command.headers,
                        coalesce(schedule_command.run_at, now()), free_key, schedule_command.max_attempts,
                        schedule_command.tenant_id, schedule_command.user_id, schedule_command.user_roles,
                        schedule_command.correlation_id, schedule_command.causation_id, schedule_command.traceparent)
                    ON CONFLICT DO NOTHING;
                -- The session has switched triggers off, or one of them has skipped the row.
                RAISE SQLSTATE 'TR001' USING MESSAGE = tenant;
            EXCEPTION WHEN SQLSTATE 'TR001' THEN
                tenant := SQLERRM;
            END;
        END IF;
    END IF;
    LOOP
        pending := NULL;
        IF on_duplicate = 'queue' THEN
            SELECT q.waiting, q.free_key, q.running INTO waiting, free_key, pending FROM ${schema}.find_queued(pair_key, tenant) q;
            IF waiting IS NULL AND former_key IS NOT NULL THEN
                waiting := (${schema}.find_queued(former_key)).waiting;
            END IF;
            IF waiting IS NOT NULL OR free_key IS NULL AND clock_timestamp() > patience THEN
                PERFORM ${schema}.warn_of_other_name(waiting, schedule_command.command_name);
                outcome := CASE WHEN waiting IS NULL THEN 'RUNNING' ELSE 'IGNORED' END;
                scheduled := coalesce(waiting, pending);
                RETURN;
            ELSIF free_key IS NULL THEN
                PERFORM pg_sleep(0.01);
                CONTINUE;
            END IF;
        ELSIF former_key IS NOT NULL THEN
            pending := ${schema}.pending_command(former_key);
        END IF;
        IF pending IS NULL OR on_duplicate = 'queue' THEN
            -- The trigger zz_tailrace_dedup replaces these values, unless the session has switched triggers off.
            PERFORM set_config('tailrace.stored_dedup_key', free_key, true), set_config('tailrace.stored_tenant', tenant, true);
            -- Waits for a concurrent insert of the same dedup_key, which wins if it commits.
            INSERT INTO ${command} (id, command_name, ordering_key, payload, payload_binary, content_type, headers, run_at,
                    dedup_key, max_attempts, tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
                VALUES (wanted, schedule_command.command_name, schedule_command.ordering_key, schedule_command.payload,
                    schedule_command.payload_binary, schedule_command.content_type, schedule_command.headers,
                    coalesce(schedule_command.run_at, now()), free_key, schedule_command.max_attempts,
                    schedule_command.tenant_id, schedule_command.user_id, schedule_command.user_roles,
                    schedule_command.correlation_id, schedule_command.causation_id, schedule_command.traceparent)
                ON CONFLICT DO NOTHING;
            IF FOUND THEN
                outcome := CASE WHEN replaced THEN 'REPLACED' ELSE 'SCHEDULED' END;
                scheduled := wanted;
                RETURN;
            END IF;
            stored_key := CASE WHEN free_key IS NOT NULL THEN current_setting('tailrace.stored_dedup_key') END;
            tenant := current_setting('tailrace.stored_tenant');
            -- With 'queue' they differ only if an application's trigger has changed the row in another way than in the trial.
            pair_key := CASE WHEN stored_key = free_key THEN pair_key ELSE stored_key END;
            pending := ${schema}.pending_command(stored_key, tenant);
        END IF;
        IF pending IS NULL THEN
            misses := misses + 1;
            IF EXISTS (SELECT FROM ${command} c WHERE c.id = wanted) THEN
                RAISE exclusion_violation USING MESSAGE = format('schedule_command: a command with the id %s exists', wanted);
            ELSIF misses = 1000 THEN
                RAISE unique_violation USING MESSAGE = 'schedule_command: a unique index that is not Tailrace''s rejects the command',
                    HINT = 'Run tailrace db check.';
            END IF;
            CONTINUE; -- The conflicting command has just finished.
        ELSIF on_duplicate = 'queue' THEN
            -- Another caller was faster. Waiting for its commit may have taken long.
            patience := clock_timestamp() + interval '500 milliseconds';
            CONTINUE;
        ELSIF ${schema}.is_run_here(pending) THEN
            -- This transaction holds the row's lock.
            UPDATE ${command} c SET status = 'COMPLETED', completed_at = clock_timestamp() WHERE c.id = pending;
            CONTINUE;
        ELSIF (CASE WHEN pending = running THEN EXISTS (SELECT FROM ${command} c WHERE c.id = pending AND c.xmin = running_xmin) END) THEN
            -- The run has stored no outcome yet, although the row may be free: after a timeout, or under JTA, the executor rolls back
            -- and marks the command as dead in a second transaction. The locks of the branches below would hold that one up.
            outcome := 'RUNNING';
        ELSIF (CASE WHEN current_setting('transaction_isolation') = 'serializable'
                THEN ${schema}.meet_duplicate(stored_key, tenant, schedule_command.command_name, on_duplicate) END) THEN
            replaced := on_duplicate = 'replace';
            CONTINUE WHEN replaced;
            outcome := CASE on_duplicate WHEN 'reject' THEN 'REJECTED' ELSE 'IGNORED' END;
            scheduled := pending;
            RETURN;
        ELSIF on_duplicate = 'replace' THEN
            outcome := ${schema}.cancel_command(pending);
            replaced := replaced OR outcome = 'OK'; -- Any other outcome is retried by the loop.
            -- Thousands of tenants may have that key, and each cancellation takes a lock.
            former_key := CASE WHEN NOT replaced THEN former_key END;
        ELSIF ${schema}.is_cancel_requested(pending) THEN
            CONTINUE WHEN ${schema}.cancel_if_requested(pending);
            outcome := 'RUNNING';
        ELSIF ${schema}.keep_waiting(pending) THEN
            outcome := CASE on_duplicate WHEN 'reject' THEN 'REJECTED' ELSE 'IGNORED' END;
            PERFORM ${schema}.warn_of_other_name(pending, schedule_command.command_name) WHERE outcome = 'IGNORED';
            scheduled := pending;
            RETURN;
        ELSE
            outcome := 'RUNNING';
            -- A command that is not due is only locked by another caller, who may roll back.
            SELECT c.id, c.xmin INTO running, running_xmin FROM ${command} c
                WHERE c.id = pending AND greatest(c.run_at, c.not_before) <= clock_timestamp();
        END IF;
        IF outcome = 'RUNNING' THEN
            IF clock_timestamp() > patience THEN
                scheduled := pending;
                RETURN;
            END IF;
            -- Most runs are short. Poll instead of waiting for the lock, because the handler may need one of the caller's locks.
            PERFORM pg_sleep(0.01);
        END IF;
    END LOOP;
END
$sql$;
