-- How an executor claims a command and records the result. The row alone decides whether a command runs.
--   turn   the row's revision. A record may act on a row whose revision is not higher than its own. Equality is not required,
--          because a failover or restore can lose the last commits.
--   place  the row's position in the queue of its ordering key. A pending row with a place blocks the later rows of the key.
--   stamp  an update that records a result and raises the revision. It returns no row if the claim is lost.
--          The new revision exceeds the record's too, because a restored row can be behind its lane.
-- A claim_token that equals the row's id is a reservation: a request may still run whose executor has stopped. It counts as a
-- lease, but its end uses no attempt. Without claimed_until, the webhook's endpoint has answered that it is still working. Such a
-- command runs when it is due, and a cancellation waits for that run, so that the key is not freed while the endpoint works.
-- The functions need READ COMMITTED: a statement after a lock must see the previous holder's commit.
-- For the same reason the claims are VOLATILE, which gives each statement a new snapshot.
-- They use SKIP LOCKED instead of NOWAIT, because catching an error costs a subtransaction.

-- Epoch milliseconds, rounded up so that nothing runs early. Never negative; infinity is the largest bigint.
CREATE OR REPLACE FUNCTION ${schema}.millis(instant timestamptz) RETURNS bigint
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN CASE instant
        WHEN 'infinity' THEN 9223372036854775807
        WHEN '-infinity' THEN 0
        ELSE greatest(pg_catalog.ceil(EXTRACT(epoch FROM instant) * 1000), 0)::bigint
    END;

-- Milliseconds until an instant, rounded up. 0 if it is null or past; at most 100 years.
CREATE OR REPLACE FUNCTION ${schema}.millis_until(instant timestamptz) RETURNS bigint
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT CASE
        WHEN instant IS NULL OR instant <= clock_timestamp() THEN 0
        WHEN instant > clock_timestamp() + interval '100 years' THEN 3155760000000
        ELSE ceil(EXTRACT(epoch FROM instant - clock_timestamp()) * 1000)::bigint
    END;
$sql$;

-- The state of a 32-bit transaction id from the WAL: 'in progress', 'committed', 'aborted' or 'unknown'. A prepared transaction is
-- in progress, and so is a decoded commit that still waits for a standby.
CREATE OR REPLACE FUNCTION ${schema}.transaction_state(xid32 bigint) RETURNS text
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    -- A new id is higher than every decoded one, by less than one epoch. A snapshot's xmax can be lower than running ids.
    own bigint := pg_current_xact_id()::text::bigint;
    wide bigint := (own >> 32 << 32) + xid32;
BEGIN
    IF wide > own THEN
        wide := wide - (1::bigint << 32);
    END IF;
    IF xid32 IS NULL OR xid32 < 3 OR wide < 3 THEN
        RETURN 'unknown';
    END IF;
    -- The status of a very old transaction is null.
    RETURN coalesce(pg_xact_status(wide::text::xid8), 'unknown');
END
$sql$;

-- The first earlier command that blocks the key: a pending one, or a dead one that stops the key.
-- A finished row can still have "halts" if somebody changed its status by hand.
-- Index: (ordering_key, place).
CREATE OR REPLACE FUNCTION ${schema}.waiting_before(before_key text, before_place bigint, asking uuid) RETURNS uuid
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT c.id FROM ${command} c
        WHERE c.ordering_key = before_key AND c.place < before_place
            AND c.place IS NOT NULL AND (c.status = 'PENDING' OR c.halts) AND c.status IN ('PENDING', 'DEAD') AND c.id <> asking
        ORDER BY c.place LIMIT 1;
$sql$;

-- Waits for transactions that schedule_command told that this command will run. Returns false if one is still open. They share an
-- advisory lock. Queueing for it keeps new callers out, so a stream of callers cannot starve the command. One caller may take hours,
-- so only one worker waits, for one second.
CREATE OR REPLACE FUNCTION ${schema}.await_callers(p_id uuid) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF pg_try_advisory_xact_lock(${schema}.lock_key('tailrace', 'await-callers', ${schema_text}::text)) THEN
        PERFORM set_config('lock_timeout', '1000', true);
        PERFORM pg_advisory_xact_lock(${schema}.lock_key('commands', p_id));
    END IF;
    -- Rolls this block back, which resets the timeout and frees both locks.
    RAISE lock_not_available;
EXCEPTION
    WHEN lock_not_available THEN
        RETURN pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_id));
END
$sql$;

-- Claims a command for this transaction. The verdict is:
--   BUSY     the key or the row is locked or leased, or see await_callers; retry later without using an attempt
--   UNSEEN   the inserting transaction is not visible yet
--   GONE     the row does not exist, and nobody deleted it; "detail" is the state of the inserting transaction
--   SETTLED  completed, cancelled or deleted; or cancelled by this call, see R__cancel_requests.sql
--   REPEAT   the row has a higher revision than the record; report the stored result again
--   DEAD     dead at this revision
--   EARLY    due in wait_ms; checked before the order, because giving the row a place would block its key
--   EXPIRED  the lease of an external handler ran out, which uses an attempt
--   BEHIND   blocked by the earlier command "met"
--   RUN      the caller runs the handler
-- Locks, in order: advisory (commands, source, key), the row, and with a dedup_key advisory (commands, id).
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
    is_working boolean := false;
    -- An assignment costs less than PERFORM, which runs a query.
    ignored text;
BEGIN
    -- A worker that hangs or disappears loses its transaction and its locks.
    ignored := concat(set_config('idle_in_transaction_session_timeout', lim, true), set_config('statement_timeout', lim, true),
        set_config('tcp_keepalives_idle', '10', true), set_config('tcp_keepalives_interval', '10', true),
        set_config('tcp_keepalives_count', '3', true));
    IF current_setting('server_version_num')::int >= 170000 THEN
        ignored := set_config('transaction_timeout', lim, true);
    END IF;

    IF p_key IS NOT NULL AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_source, p_key)) THEN
        verdict := 'BUSY';
        RETURN;
    END IF;
    SELECT t.* INTO c FROM ${command} t WHERE t.id = p_id FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        -- Read the state first: if the transaction has ended, the next snapshot sees the row or none ever will.
        detail := ${schema}.transaction_state(p_xid);
        PERFORM FROM ${command} t WHERE t.id = p_id;
        verdict := CASE WHEN FOUND THEN 'BUSY' WHEN detail = 'in progress' THEN 'UNSEEN' ELSE 'GONE' END;
        IF verdict = 'GONE' THEN
            SELECT d.command_name, d.turn, p_key, 'CANCELLED', 0, pg_current_xact_id()::text::bigint
                INTO row_name, row_turn, row_key, row_status, row_attempts, claim_xid FROM ${schema}.find_deleted(p_id) d;
            verdict := CASE WHEN FOUND THEN 'SETTLED' ELSE verdict END;
        END IF;
        RETURN;
    END IF;
    -- Lock the row's own key if the record names another.
    IF c.ordering_key IS DISTINCT FROM p_key AND c.ordering_key IS NOT NULL
            AND NOT pg_try_advisory_xact_lock(${schema}.lock_key('commands', p_source, c.ordering_key)) THEN
        verdict := 'BUSY';
        RETURN;
    END IF;
    -- An external handler holds a lease instead of a lock.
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
    -- Most commands are due and have never waited. They skip these calls, which each transaction would have to prepare.
    wait_ms := 0;
    IF c.run_at > clock_timestamp() OR num_nonnulls(c.not_before, c.first_failed_at, c.failed_at, c.reason, c.last_error) > 0 THEN
        row_not_before_ms := ${schema}.millis(c.not_before);
        row_first_failed_ms := ${schema}.millis(c.first_failed_at);
        row_failed_ms := ${schema}.millis(c.failed_at);
        row_reason := c.reason;
        row_error := c.last_error;
        -- A command that was due at its insert stays due if the server's clock is set back.
        wait_ms := ${schema}.millis_until(greatest(CASE WHEN c.run_at > c.created_at THEN c.run_at END, c.not_before));
    END IF;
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
    ELSIF c.claim_token <> c.id THEN
        verdict := 'EXPIRED';
        UPDATE ${command} t SET claim_token = NULL, claimed_until = NULL WHERE t.id = p_id;
    ELSIF c.place IS NULL AND (SELECT t.place FROM ${command} t
            WHERE t.ordering_key = c.ordering_key AND t.place IS NOT NULL AND (t.status = 'PENDING' OR t.halts)
            ORDER BY t.place LIMIT 1) IS NULL THEN
        -- Waiting and leased commands have a place, so one lookup rules out both cases below.
        verdict := 'RUN';
    ELSE
        met := ${schema}.waiting_before(c.ordering_key, coalesce(c.place, p_place), c.id);
        is_working := c.claim_token IS NOT NULL AND c.claimed_until IS NULL AND met IS NULL;
        IF c.claim_token = c.id AND NOT is_working THEN
            UPDATE ${command} t SET claim_token = NULL, claimed_until = NULL WHERE t.id = p_id;
        END IF;
        verdict := CASE WHEN met IS NULL THEN 'RUN' ELSE 'BEHIND' END;
        -- A requeued command waits for a later one of its key that an external handler is already running.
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
    IF verdict = 'RUN' AND NOT is_working AND ${schema}.cancel_claimed(p_id, claim_xid, 0, NULL) THEN
        verdict := 'SETTLED';
        row_status := 'CANCELLED';
        RETURN;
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
        -- Read by is_run_here.
        ignored := set_config('tailrace.running_command', p_id::text, true);
    END IF;
END
$sql$;

-- Completes a claimed command. Returns false if the claim is lost; the caller must then roll back. The row is already COMPLETED if
-- the handler scheduled its successor with schedule_command.
CREATE OR REPLACE FUNCTION ${schema}.complete_command(p_id uuid, p_turn integer, p_claim_xid bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF pg_current_xact_id_if_assigned()::text::bigint IS DISTINCT FROM p_claim_xid THEN
        RETURN false;
    END IF;
    UPDATE ${command} c SET status = 'COMPLETED', completed_at = clock_timestamp(), not_before = NULL, hold = NULL
        WHERE c.id = p_id AND c.turn <= p_turn AND c.status IN ('PENDING', 'COMPLETED');
    RETURN FOUND;
END
$sql$;

-- Schedules a retry at p_until_ms (epoch) or after p_wait_ms. p_used is the number of attempts used, 0 or 1.
CREATE OR REPLACE FUNCTION ${schema}.stamp_waiting(
        p_id uuid, p_turn integer, p_claim_xid bigint, p_place bigint, p_used integer, p_wait_ms bigint, p_until_ms bigint, p_error text)
    RETURNS TABLE (turn integer, attempts integer, place bigint, wait_ms bigint, not_before_ms bigint, first_failed_ms bigint,
        failed_ms bigint)
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.note_run('commands', p_id, c.created_at, p_claim_xid, p_used, p_error, p_until_ms IS NOT NULL OR p_wait_ms > 0)
        FROM ${command} c WHERE c.id = p_id;
    UPDATE ${command} c SET
            turn = greatest(c.turn, p_turn) + 1,
            attempts = c.attempts + p_used,
            place = coalesce(c.place, p_place),
            not_before = coalesce(to_timestamp(p_until_ms / 1000.0), clock_timestamp() + p_wait_ms * interval '1 millisecond'),
            last_error = coalesce(p_error, c.last_error),
            first_failed_at = CASE WHEN p_used > 0 THEN coalesce(c.first_failed_at, clock_timestamp()) ELSE c.first_failed_at END,
            failed_at = CASE WHEN p_used > 0 THEN clock_timestamp() ELSE c.failed_at END
        WHERE c.id = p_id AND c.turn <= p_turn AND c.status = 'PENDING'
            AND pg_current_xact_id_if_assigned()::text::bigint = p_claim_xid
        RETURNING c.turn, c.attempts, c.place, ${schema}.millis_until(c.not_before), ${schema}.millis(c.not_before),
            ${schema}.millis(c.first_failed_at), ${schema}.millis(c.failed_at);
$sql$;

-- Marks a command as dead. With p_halts its key stops until an operator acts. One statement does both, so no later
-- command can run before the router learns of the dead letter. Every death passes here, also one that the router decides.
CREATE OR REPLACE FUNCTION ${schema}.stamp_dead(
        p_id uuid, p_turn integer, p_claim_xid bigint, p_place bigint, p_used integer, p_reason text, p_error text, p_halts boolean)
    RETURNS TABLE (turn integer, attempts integer, place bigint, wait_ms bigint, not_before_ms bigint, first_failed_ms bigint,
        failed_ms bigint)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    PERFORM ${schema}.note_run('commands', p_id, c.created_at, p_claim_xid, p_used, p_error, false)
        FROM ${command} c WHERE c.id = p_id AND p_used > 0;
    RETURN QUERY UPDATE ${command} c SET
            status = 'DEAD',
            turn = greatest(c.turn, p_turn) + 1,
            attempts = c.attempts + p_used,
            place = coalesce(c.place, p_place),
            not_before = NULL,
            hold = NULL,
            reason = p_reason,
            last_error = coalesce(p_error, c.last_error),
            first_failed_at = coalesce(c.first_failed_at, clock_timestamp()),
            failed_at = clock_timestamp(),
            announced_at = NULL,
            halts = p_halts AND c.ordering_key IS NOT NULL
        WHERE c.id = p_id AND c.turn <= p_turn AND c.status = 'PENDING'
            AND pg_current_xact_id_if_assigned()::text::bigint = p_claim_xid
        RETURNING c.turn, c.attempts, c.place, 0::bigint, NULL::bigint, ${schema}.millis(c.first_failed_at),
            ${schema}.millis(c.failed_at);
    IF FOUND THEN
        PERFORM ${schema}.insert_on_dead(p_id);
    END IF;
END
$sql$;

-- Queues due commands behind the one at p_after, without using attempts. Returns the stamped rows; the caller claims the others.
-- Loops instead of joining: without table statistics, the join scans the whole table for each row.
-- A command may have several records, and the first one gives it its place. After a command that gets no place, because it is locked,
-- not yet visible or not yet due, no later one gets a place either. It would return through its lane and overtake that command.
-- Locks: the caller holds the key's lock; the rows, without waiting.
CREATE OR REPLACE FUNCTION ${schema}.stamp_behind(p_key text, p_after bigint, p_ids uuid[], p_turns integer[], p_places bigint[])
    RETURNS TABLE (id uuid, turn integer, attempts integer, place bigint, first_failed_ms bigint, failed_ms bigint)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    q record;
    gives_places boolean := true;
BEGIN
    FOR q IN SELECT u.id, u.turn, u.place FROM unnest(p_ids, p_turns, p_places) AS u (id, turn, place) ORDER BY u.place, u.turn LOOP
        PERFORM FROM ${command} c
            WHERE c.id = q.id AND c.status = 'PENDING' AND c.turn <= q.turn AND c.ordering_key = p_key AND c.claim_token IS NULL
                AND coalesce(c.place, q.place) > p_after AND (gives_places OR c.place IS NOT NULL)
                AND greatest(c.run_at, c.not_before) <= clock_timestamp()
            FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            RETURN QUERY UPDATE ${command} c SET turn = q.turn + 1, place = coalesce(c.place, q.place), not_before = NULL
                WHERE c.id = q.id
                RETURNING c.id, c.turn, c.attempts, c.place, ${schema}.millis(c.first_failed_at), ${schema}.millis(c.failed_at);
        ELSIF gives_places AND q.place > p_after THEN
            gives_places := EXISTS (SELECT FROM ${command} c WHERE c.id = q.id AND (c.status <> 'PENDING' OR c.place IS NOT NULL));
        END IF;
    END LOOP;
END
$sql$;

-- Records that the dead letters of these commands are in Kafka. If a worker dies before this call, the record's offset is not
-- committed, and the next partition owner writes the dead letter again.
CREATE OR REPLACE FUNCTION ${schema}.announced_commands(p_ids uuid[], p_turns integer[]) RETURNS void
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    FOR i IN 1 .. cardinality(p_ids) LOOP
        UPDATE ${command} c SET announced_at = clock_timestamp()
            WHERE c.id = p_ids[i] AND c.turn = p_turns[i] AND c.status = 'DEAD' AND c.announced_at IS NULL;
    END LOOP;
END
$sql$;

-- claim_command and stamp_dead call these functions with the caller's privileges, so running executors need the grants in this
-- transaction.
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
        EXECUTE pg_catalog.format('GRANT EXECUTE ON FUNCTION %I.cancel_claimed TO %s', ${schema_text}, claimer);
        EXECUTE pg_catalog.format('GRANT EXECUTE ON FUNCTION %I.insert_on_dead(uuid) TO %s', ${schema_text}, claimer);
    END LOOP;
END
$sql$;
