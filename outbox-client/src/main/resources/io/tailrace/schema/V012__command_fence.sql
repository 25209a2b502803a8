-- Four rules of commands:
--   - Claim and stamps have one fence: a row is the caller's as long as its turn is not higher than its record's. A database that lost its last
--     commits (a failover, a restore) knows less than the record; a stamp that asked for the very turn would never be made.
--   - A place means: the row waits in line, and the rows of its key behind it. A row that is put off leaves the line.
--   - What schedule_command says of a pending row holds until the caller's transaction has ended.
--   - Only a role that may write the commands itself can speak for the command that is being run.

-- Rows queued behind one that waits at p_after: they wait too, and use nothing. Only what is pending, has no turn that is higher than its
-- record's, is due (a row that is not due and has no place must get none), stands behind and is with no external handler; returns what it
-- stamped, the rest is claimed one by one.
-- Locks: the key's advisory lock is the caller's already; the rows in id order, SKIP LOCKED. Index: the exclusion constraint on id.
CREATE OR REPLACE FUNCTION ${schema}.stamp_behind(p_key text, p_after bigint, p_ids uuid[], p_turns integer[], p_places bigint[])
    RETURNS TABLE (id uuid, turn integer, attempts integer, place bigint, first_failed_ms bigint, failed_ms bigint)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    q record;
BEGIN
    FOR q IN SELECT u.id, u.turn, u.place FROM unnest(p_ids, p_turns, p_places) AS u (id, turn, place) ORDER BY u.id LOOP
        PERFORM FROM ${command} c
            WHERE c.id = q.id AND c.status = 'PENDING' AND c.turn <= q.turn AND c.ordering_key = p_key AND c.claim_token IS NULL
                AND coalesce(c.place, q.place) > p_after
                AND greatest(c.run_at, c.not_before) <= clock_timestamp()
            FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            RETURN QUERY UPDATE ${command} c SET turn = q.turn + 1, place = coalesce(c.place, q.place), not_before = NULL
                WHERE c.id = q.id
                RETURNING c.id, c.turn, c.attempts, c.place, ${schema}.millis(c.first_failed_at), ${schema}.millis(c.failed_at);
        END IF;
    END LOOP;
END
$sql$;

-- Whether a command is the one that this transaction runs. The claim says so in a setting, which any role can write: it is believed only of a
-- role that may update the table, as an executor's can. In a SECURITY DEFINER function current_user is the owner, so the caller is asked for.
CREATE FUNCTION ${schema}.is_run_here(p_id uuid) RETURNS boolean
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT coalesce(current_setting('tailrace.running_command', true) = p_id::text, false)
        AND has_table_privilege(coalesce(nullif(current_setting('role'), 'none'), session_user)::name, ${command_text}, 'UPDATE');
$sql$;

-- Waits for callers of schedule_command who were told that a command will run: each of them shares an advisory lock on it until his transaction has
-- ended. They may come so fast that one of them always has it; but while somebody waits for the lock no further one gets it. One may also take hours:
-- so a single worker waits, for a second, and the others come again. False: there still is one.
CREATE FUNCTION ${schema}.await_callers(p_id uuid) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF pg_try_advisory_xact_lock(${schema}.lock_key('tailrace', 'await-callers', ${schema_text}::text)) THEN
        PERFORM set_config('lock_timeout', '1000', true);
        PERFORM pg_advisory_xact_lock(${schema}.lock_key('commands', p_id));
    END IF;
    -- Either way time-out and locks are given back, before the run begins.
    RAISE lock_not_available;
EXCEPTION
    WHEN lock_not_available THEN
        RETURN pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_id));
END
$sql$;

-- Takes a command for one transaction and says what to do with it:
--   BUSY     another transaction has the key or the row, or an external handler has one of the two, or a caller that was told that the
--            command will run has not committed yet: step back, use nothing
--   UNSEEN   the row's transaction is still in progress for others: wait
--   GONE     there is no row and will be none; "detail" is what became of its transaction
--   SETTLED  completed or cancelled
--   REPEAT   the row has a higher turn: another worker settled this one; repeat its outcome, run nothing
--   DEAD     dead at this very turn
--   EARLY    not due by the clock of the database for another "wait_ms"; before the order guard, because a row that is not due and
--            has no place must get none: it would block its key
--   EXPIRED  an external handler had it and is not heard of any more: nobody has it now, and an attempt is used
--   BEHIND   a row of the key with a smaller place waits: "met"
--   RUN      it is the caller's until the transaction ends
-- Locks, in this order: advisory on (commands, source, key); the row, FOR UPDATE; of one with a dedup_key, advisory on (commands, id), see
-- await_callers. SKIP LOCKED is NOWAIT without an error to catch,
-- and so without a subtransaction per claim. Index: the exclusion constraint on id; (ordering_key) of what external handlers have.
CREATE OR REPLACE FUNCTION ${schema}.claim_command(
        p_id uuid, p_source text, p_key text, p_place bigint, p_turn integer, p_xid bigint, p_bury boolean, p_limit_ms integer,
        OUT verdict text, OUT detail text, OUT wait_ms bigint, OUT met uuid, OUT claim_xid bigint, OUT lag_ms bigint,
        OUT row_name text, OUT row_key text, OUT row_payload text, OUT row_binary bytea, OUT row_content_type text,
        OUT row_headers text, OUT row_tenant text, OUT row_user text, OUT row_roles text, OUT row_correlation text,
        OUT row_causation text, OUT row_traceparent text, OUT row_status text, OUT row_turn integer, OUT row_attempts integer,
        OUT row_max_attempts integer, OUT row_place bigint, OUT row_not_before_ms bigint, OUT row_first_failed_ms bigint,
        OUT row_failed_ms bigint, OUT row_reason text, OUT row_error text)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    c ${command}%ROWTYPE;
    lim text := p_limit_ms::text;
BEGIN
    -- The lease: a worker that stops, hangs or vanishes loses the transaction, and with it every lock.
    PERFORM set_config('idle_in_transaction_session_timeout', lim, true), set_config('statement_timeout', lim, true),
        set_config('tcp_keepalives_idle', '10', true), set_config('tcp_keepalives_interval', '10', true),
        set_config('tcp_keepalives_count', '3', true);
    IF current_setting('server_version_num')::int >= 170000 THEN
        PERFORM set_config('transaction_timeout', lim, true);
    END IF;

    IF p_key IS NOT NULL AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_source, p_key)) THEN
        verdict := 'BUSY';
        RETURN;
    END IF;
    SELECT t.* INTO c FROM ${command} t WHERE t.id = p_id FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        -- First the transaction, then the row again with a younger snapshot: once its transaction has ended for others the row is
        -- seen, or will never be.
        detail := ${schema}.transaction_state(p_xid);
        PERFORM FROM ${command} t WHERE t.id = p_id;
        verdict := CASE WHEN FOUND THEN 'BUSY' WHEN detail = 'in progress' THEN 'UNSEEN' ELSE 'GONE' END;
        RETURN;
    END IF;
    -- The lock must be the row's, whatever the record says.
    IF c.ordering_key IS DISTINCT FROM p_key AND c.ordering_key IS NOT NULL
            AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_source, c.ordering_key)) THEN
        verdict := 'BUSY';
        RETURN;
    END IF;
    -- In the hands of an external handler, which holds no lock: its lease is one.
    IF c.status = 'PENDING' AND c.claimed_until > clock_timestamp() THEN
        verdict := 'BUSY';
        RETURN;
    END IF;

    row_name := c.command_name;
    row_key := c.ordering_key;
    row_status := c.status;
    row_turn := c.turn;
    row_attempts := c.attempts;
    row_max_attempts := c.max_attempts;
    row_place := c.place;
    claim_xid := pg_current_xact_id()::text::bigint;
    IF c.status IN ('COMPLETED', 'CANCELLED') THEN
        verdict := 'SETTLED';
        RETURN;
    END IF;
    row_not_before_ms := ${schema}.millis(c.not_before);
    row_first_failed_ms := ${schema}.millis(c.first_failed_at);
    row_failed_ms := ${schema}.millis(c.failed_at);
    row_reason := c.reason;
    row_error := c.last_error;
    wait_ms := ${schema}.millis_until(greatest(c.run_at, c.not_before));
    IF c.turn > p_turn THEN
        verdict := 'REPEAT';
        wait_ms := ${schema}.millis_until(c.not_before);
        met := ${schema}.waiting_before(c.ordering_key, c.place, c.id);
    ELSIF c.status = 'DEAD' THEN
        verdict := 'DEAD';
    ELSIF p_bury THEN
        verdict := 'RUN';
    ELSIF wait_ms > 0 THEN
        verdict := 'EARLY';
    ELSIF c.claim_token IS NOT NULL THEN
        verdict := 'EXPIRED';
        UPDATE ${command} t SET claim_token = NULL, claimed_until = NULL WHERE t.id = p_id;
    ELSE
        met := ${schema}.waiting_before(c.ordering_key, coalesce(c.place, p_place), c.id);
        verdict := CASE WHEN met IS NULL THEN 'RUN' ELSE 'BEHIND' END;
        -- One with a greater place may be out already: a dead row that was requeued comes behind what ran meanwhile.
        IF met IS NULL AND c.ordering_key IS NOT NULL AND EXISTS (
                SELECT FROM ${command} t WHERE t.ordering_key = c.ordering_key AND t.claim_token IS NOT NULL AND t.status = 'PENDING'
                    AND t.claimed_until > clock_timestamp()) THEN
            verdict := 'BUSY';
            RETURN;
        END IF;
    END IF;
    IF verdict = 'RUN' AND c.dedup_key IS NOT NULL AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_id)) THEN
        IF NOT ${schema}.await_callers(p_id) THEN
            verdict := 'BUSY';
            RETURN;
        END IF;
    END IF;
    row_content_type := c.content_type;
    row_headers := c.headers;
    row_tenant := c.tenant_id;
    row_user := c.user_id;
    row_roles := c.user_roles;
    row_correlation := c.correlation_id;
    row_causation := c.causation_id;
    row_traceparent := c.traceparent;
    IF verdict <> 'BEHIND' THEN
        row_payload := c.payload;
        row_binary := c.payload_binary;
    END IF;
    IF verdict = 'RUN' THEN
        lag_ms := greatest(0, EXTRACT(epoch FROM clock_timestamp()
            - CASE WHEN isfinite(c.run_at) THEN greatest(c.run_at, c.not_before) ELSE coalesce(c.not_before, c.created_at) END) * 1000)::bigint;
        -- What the row's own transaction may and may not do with the row: see take_command and schedule_command.
        PERFORM set_config('tailrace.running_command', p_id::text, true);
    END IF;
END
$sql$;

-- Takes a command for a change: OK and the row, NOT_FOUND, or RUNNING when a worker has it now.
-- Locks: the row, FOR UPDATE; of a pending one with a dedup_key, advisory on (commands, id). SKIP LOCKED is NOWAIT without an error to catch,
-- and so without a subtransaction per call.
-- Index: the exclusion constraint on id.
CREATE OR REPLACE FUNCTION ${schema}.take_command(id uuid, OUT outcome text, OUT command ${command})
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
BEGIN
    SELECT c.* INTO command FROM ${command} c WHERE c.id = take_command.id FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        PERFORM FROM ${command} c WHERE c.id = take_command.id;
        outcome := CASE WHEN FOUND THEN 'RUNNING' ELSE 'NOT_FOUND' END;
    ELSIF command.status = 'PENDING' AND (command.claimed_until > clock_timestamp()
            -- A caller of schedule_command was told that it will run.
            OR command.dedup_key IS NOT NULL AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', take_command.id)))
            -- The handler's own transaction holds the lock: a command cannot be changed by its own run.
            OR ${schema}.is_run_here(take_command.id) THEN
        outcome := 'RUNNING';
    ELSE
        outcome := 'OK';
    END IF;
END
$sql$;

-- Moves a pending command. One that has a place and is to run now keeps it, with a new turn, which its lane follows. One that is put off gives
-- it up, so that its key goes on: it gets a new one when it is due. An external handler whose lease is over has lost the row, and used an attempt.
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
    IF leaves THEN
        -- Two words for the router, each with a turn of its own. By this one the lane sends the row out now, at its old place; the executor
        -- finds it without a place, and answers that the lane is done with it.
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
            attempts = CASE WHEN c.claim_token IS NULL THEN c.attempts ELSE c.attempts + 1 END,
            first_failed_at = CASE WHEN c.claim_token IS NULL THEN c.first_failed_at ELSE coalesce(c.first_failed_at, clock_timestamp()) END,
            failed_at = CASE WHEN c.claim_token IS NULL THEN c.failed_at ELSE clock_timestamp() END,
            last_error = CASE WHEN c.claim_token IS NULL THEN c.last_error ELSE
                'ClaimExpired: the worker that ran it was not heard of for as long as its lease; whether its effect has happened is not known' END,
            claim_token = NULL,
            claimed_until = NULL
        WHERE c.id = move_command.id RETURNING c.* INTO command;
    PERFORM ${schema}.emit_control(move_command.act, command);
    RETURN 'OK';
END
$sql$;

-- Inserts a command under a dedup_key. If one is pending under it: 'reject' and 'ignore' leave it, and the outcome is REJECTED or
-- IGNORED with its id; no worker begins it before the caller's transaction has ended, so it sees what the caller has written. 'replace'
-- cancels it (REPLACED). RUNNING, with its id: a worker has it, and still had it after half a second; what the caller has written it may not
-- have seen. A handler that schedules its own successor completes the command being run first.
-- Locks: the new row; advisory on (commands, id of the old one), shared, or with replace what take_command locks. Waits for a transaction that inserts under the same dedup_key.
-- Index: the unique one on md5(dedup_key).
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
    wanted uuid := coalesce(schedule_command.id, ${schema}.new_id());
    patience timestamptz := clock_timestamp() + interval '500 milliseconds';
    pending uuid;
    replaced boolean := false;
BEGIN
    -- With both NULL it is a plain INSERT, so one statement can schedule commands with and without a dedup_key in order.
    IF schedule_command.dedup_key IS NULL AND on_duplicate IS NOT NULL OR on_duplicate NOT IN ('reject', 'ignore', 'replace') THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'schedule_command: dedup_key must be given and on_duplicate be reject, ignore or replace';
    END IF;
    LOOP
        -- A concurrent insert of the same dedup_key is waited for here: it wins if it commits.
        INSERT INTO ${command} (id, command_name, ordering_key, payload, payload_binary, content_type, headers, run_at,
                dedup_key, max_attempts, tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
            VALUES (wanted, schedule_command.command_name, schedule_command.ordering_key, schedule_command.payload,
                schedule_command.payload_binary, schedule_command.content_type, schedule_command.headers,
                coalesce(schedule_command.run_at, now()), schedule_command.dedup_key, schedule_command.max_attempts,
                schedule_command.tenant_id, schedule_command.user_id, schedule_command.user_roles,
                schedule_command.correlation_id, schedule_command.causation_id, schedule_command.traceparent)
            ON CONFLICT (md5(dedup_key)) WHERE status = 'PENDING' AND dedup_key IS NOT NULL DO NOTHING;
        IF FOUND THEN
            outcome := CASE WHEN replaced THEN 'REPLACED' ELSE 'SCHEDULED' END;
            scheduled := wanted;
            RETURN;
        END IF;
        SELECT c.id INTO pending FROM ${command} c
            WHERE md5(c.dedup_key) = md5(schedule_command.dedup_key) AND c.status = 'PENDING' AND c.dedup_key IS NOT NULL;
        IF NOT FOUND THEN
            CONTINUE; -- Settled since the insert met it: the key is free.
        ELSIF ${schema}.is_run_here(pending) THEN
            -- Scheduled by the run of that very command, in the transaction that holds its lock.
            UPDATE ${command} c SET status = 'COMPLETED', completed_at = clock_timestamp() WHERE c.id = pending;
            CONTINUE;
        ELSIF on_duplicate = 'replace' THEN
            outcome := ${schema}.cancel_command(pending);
            replaced := replaced OR outcome = 'OK'; -- Otherwise settled since it was read: the key is free.
        ELSE
            outcome := 'RUNNING';
            IF pg_try_advisory_xact_lock_shared(${schema}.lock_key('commands', pending)) THEN
                -- Nobody begins it before this transaction has ended. Whether somebody had begun it, the row says to whoever asks behind the lock.
                PERFORM FROM ${command} c WHERE c.id = pending AND c.status = 'PENDING' AND c.claim_token IS NULL;
                IF FOUND THEN
                    outcome := CASE on_duplicate WHEN 'reject' THEN 'REJECTED' ELSE 'IGNORED' END;
                    scheduled := pending;
                    RETURN;
                END IF;
            END IF;
        END IF;
        IF outcome = 'RUNNING' THEN
            IF clock_timestamp() > patience THEN
                scheduled := pending;
                RETURN;
            END IF;
            -- Most runs are short, and then the dedup_key is free. No lock is waited for: the run may need one of the caller's.
            PERFORM pg_sleep(0.01);
        END IF;
    END LOOP;
END
$sql$;

REVOKE ALL ON FUNCTION ${schema}.is_run_here(uuid), ${schema}.await_callers(uuid) FROM PUBLIC;

-- claim_command calls await_callers with its caller's privileges, so executors that run during the migration need it at once.
DO $sql$
DECLARE
    claimer text;
BEGIN
    FOR claimer IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
          FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_namespace n ON n.oid = f.pronamespace, pg_catalog.aclexplode(f.proacl) a
         WHERE n.nspname = ${schema_text} AND f.proname = 'claim_command'
    LOOP
        EXECUTE pg_catalog.format('GRANT EXECUTE ON FUNCTION %I.await_callers(uuid) TO %s', ${schema_text}, claimer);
    END LOOP;
END
$sql$;
