-- The stamp of a row that waits behind another one asks for no more than the claim that found it there: V012__command_fence.sql says why.

-- Events queued behind one that waits at p_after: they wait too, and use nothing. Only what stands behind, is pending, has no turn that is
-- higher than its record's and is due, or has no row yet; returns what it stamped, the rest is claimed one by one.
-- Locks: the key's advisory lock is the caller's already; that of a row whose key is another one than its record's; the rows in id order,
-- SKIP LOCKED. Index: the primary key.
CREATE OR REPLACE FUNCTION ${schema}.stamp_deliveries_behind(
        p_subscription text, p_source text, p_key text, p_after bigint, p_ids uuid[], p_turns integer[], p_places bigint[],
        p_names text[], p_raw_partitions integer[], p_raw_offsets bigint[])
    RETURNS TABLE (id uuid, turn integer, attempts integer, place bigint, first_failed_ms bigint, failed_ms bigint)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    q record;
BEGIN
    FOR q IN SELECT u.id, u.turn, u.place FROM unnest(p_ids, p_turns, p_places) AS u (id, turn, place) ORDER BY u.id LOOP
        PERFORM FROM ${schema}.delivery d
            WHERE d.subscription = p_subscription AND d.event_id = q.id AND d.status = 'PENDING' AND d.turn <= q.turn
                AND coalesce(d.place, q.place) > p_after
                AND (d.not_before IS NULL OR d.not_before <= clock_timestamp())
                AND (coalesce(d.ordering_key, p_key) = p_key
                    OR pg_try_advisory_xact_lock(${schema}.lock_key(p_subscription, p_source, d.ordering_key)))
            FOR UPDATE SKIP LOCKED;
        IF FOUND THEN
            RETURN QUERY UPDATE ${schema}.delivery d SET turn = q.turn + 1, place = coalesce(d.place, q.place), not_before = NULL
                WHERE d.subscription = p_subscription AND d.event_id = q.id
                RETURNING d.event_id, d.turn, d.attempts, d.place, ${schema}.delivery_millis(d.first_failed_at),
                    ${schema}.delivery_millis(d.failed_at);
        END IF;
    END LOOP;
    RETURN QUERY
        INSERT INTO ${schema}.delivery AS d (subscription, event_id, turn, place, event_name, source, ordering_key, raw_partition,
                raw_offset)
            SELECT p_subscription, q.id, q.turn + 1, q.place, q.name, p_source, p_key, q.raw_partition, q.raw_offset
                FROM unnest(p_ids, p_turns, p_places, p_names, p_raw_partitions, p_raw_offsets)
                    AS q (id, turn, place, name, raw_partition, raw_offset)
                WHERE q.place > p_after
                ORDER BY q.id
            ON CONFLICT (subscription, event_id) DO NOTHING
            RETURNING d.event_id, d.turn, d.attempts, d.place, NULL::bigint, NULL::bigint;
END
$sql$;

-- Whether an event is the one that this transaction was claimed for. The claim says so in a setting, which any role can write: it is believed only of
-- a role that may update the table, as an executor's can. In a SECURITY DEFINER function current_user is the owner, so the caller is asked for.
CREATE FUNCTION ${schema}.is_delivered_here(p_subscription text, p_id uuid) RETURNS boolean
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT coalesce(current_setting('tailrace.running_delivery', true) = p_subscription || ' ' || p_id, false)
        AND has_table_privilege(coalesce(nullif(current_setting('role'), 'none'), session_user)::name, ${delivery_text}, 'UPDATE');
$sql$;

-- Takes an event for one transaction and says what to do with it:
--   BUSY     another transaction has the key or the row: step back, use nothing
--   SETTLED  completed or cancelled, or dead and known to be by all
--   REPEAT   the row has a higher turn: another worker settled this one; repeat its outcome, run nothing
--   DEAD     dead at this very turn, and nobody has replayed it
--   EARLY    not due by the clock of the database for another "wait_ms"
--   BEHIND   a row of the key with a smaller place waits, or is dead and its key stops there: "met"
--   RUN      it is the caller's until the transaction ends
-- A dead row that is replayed at its turn is pending again, with a new budget, if this transaction commits.
-- Locks, in this order: advisory on (subscription, source, key); advisory on (subscription, id), which those who know no row yet have in
-- common; the row, FOR UPDATE. Index: primary key.
CREATE OR REPLACE FUNCTION ${schema}.claim_delivery(
        p_subscription text, p_id uuid, p_source text, p_key text, p_place bigint, p_turn integer, p_replay boolean, p_bury boolean,
        p_since_ms bigint, p_limit_ms integer,
        OUT verdict text, OUT wait_ms bigint, OUT met uuid, OUT claim_xid bigint, OUT lag_ms bigint, OUT row_status text,
        OUT row_turn integer, OUT row_attempts integer, OUT row_place bigint, OUT row_not_before_ms bigint,
        OUT row_first_failed_ms bigint, OUT row_failed_ms bigint, OUT row_reason text, OUT row_error text)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    d ${schema}.delivery%ROWTYPE;
    known boolean;
    lim text := p_limit_ms::text;
BEGIN
    -- The lease: a worker that stops, hangs or vanishes loses the transaction, and with it every lock.
    PERFORM set_config('idle_in_transaction_session_timeout', lim, true), set_config('statement_timeout', lim, true),
        set_config('tcp_keepalives_idle', '10', true), set_config('tcp_keepalives_interval', '10', true),
        set_config('tcp_keepalives_count', '3', true);
    IF current_setting('server_version_num')::int >= 170000 THEN
        PERFORM set_config('transaction_timeout', lim, true);
    END IF;

    verdict := 'BUSY';
    IF p_key IS NOT NULL AND NOT pg_try_advisory_xact_lock(${schema}.lock_key(p_subscription, p_source, p_key)) THEN
        RETURN;
    END IF;
    IF NOT pg_try_advisory_xact_lock(${schema}.lock_key(p_subscription, p_id)) THEN
        RETURN;
    END IF;
    SELECT t.* INTO d FROM ${schema}.delivery t WHERE t.subscription = p_subscription AND t.event_id = p_id FOR UPDATE SKIP LOCKED;
    known := FOUND;
    IF NOT known THEN
        PERFORM FROM ${schema}.delivery t WHERE t.subscription = p_subscription AND t.event_id = p_id;
        IF FOUND THEN
            RETURN; -- Somebody has it who does not know the lock, an operator with psql perhaps.
        END IF;
    ELSIF d.ordering_key IS DISTINCT FROM p_key AND d.ordering_key IS NOT NULL
            AND NOT pg_try_advisory_xact_lock(${schema}.lock_key(p_subscription, p_source, d.ordering_key)) THEN
        RETURN;
    END IF;

    claim_xid := pg_current_xact_id()::text::bigint;
    row_status := coalesce(d.status, 'PENDING');
    row_turn := coalesce(d.turn, 0);
    row_attempts := coalesce(d.attempts, 0);
    row_place := d.place;
    -- Dead, and its letter is on its way: an event that comes from a second topic after that has nothing to add.
    IF row_status IN ('COMPLETED', 'CANCELLED') OR (row_status = 'DEAD' AND d.announced_at IS NOT NULL AND p_turn = 0) THEN
        verdict := 'SETTLED';
        RETURN;
    END IF;
    row_not_before_ms := ${schema}.delivery_millis(d.not_before);
    row_first_failed_ms := ${schema}.delivery_millis(d.first_failed_at);
    row_failed_ms := ${schema}.delivery_millis(d.failed_at);
    row_reason := d.reason;
    row_error := d.last_error;
    wait_ms := ${schema}.delivery_wait(d.not_before);
    IF row_turn > p_turn THEN
        verdict := 'REPEAT';
        met := ${schema}.delivery_before(p_subscription, p_source, p_key, d.place, p_id);
        RETURN;
    ELSIF row_status = 'DEAD' AND NOT p_replay THEN
        verdict := 'DEAD';
        RETURN;
    ELSIF row_status = 'DEAD' THEN
        UPDATE ${schema}.delivery t SET status = 'PENDING', attempts = 0, announced_at = NULL, halts = false
            WHERE t.subscription = p_subscription AND t.event_id = p_id;
        row_status := 'PENDING';
        row_attempts := 0;
    END IF;
    IF p_bury THEN
        verdict := 'RUN';
    ELSIF wait_ms > 0 THEN
        verdict := 'EARLY';
    ELSE
        met := ${schema}.delivery_before(p_subscription, p_source, p_key, coalesce(d.place, p_place), p_id);
        verdict := CASE WHEN met IS NULL THEN 'RUN' ELSE 'BEHIND' END;
    END IF;
    lag_ms := greatest(0, EXTRACT(epoch FROM clock_timestamp()
        - coalesce(d.not_before, to_timestamp(p_since_ms / 1000.0), clock_timestamp())) * 1000)::bigint;
    IF verdict = 'RUN' THEN
        -- For a handler that uses the inbox itself: see begin_delivery.
        PERFORM set_config('tailrace.running_delivery', p_subscription || ' ' || p_id, true);
    END IF;
END
$sql$;

-- Says whether the caller is the one to handle an event, and keeps everybody else away until the caller's transaction ends:
-- RUN (nobody has), DONE (somebody has, in a committed transaction or earlier in this one), RUNNING (another transaction is
-- at it now), WAITING (a failure of it waits for its retry or has died; the executor owns it). From its second attempt on an event has a row
-- that is PENDING: its handler, which the executor calls in the transaction of the claim, is told RUN.
-- Locks: advisory, transaction, (subscription, id). Index: primary key.
CREATE OR REPLACE FUNCTION ${schema}.begin_delivery(subscription text, event_id uuid) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
DECLARE
    found_status text;
BEGIN
    IF NOT pg_try_advisory_xact_lock(${schema}.lock_key(begin_delivery.subscription, begin_delivery.event_id)) THEN
        RETURN 'RUNNING';
    END IF;
    -- A statement of its own: its snapshot is younger than the lock, so it sees what the last holder committed.
    SELECT d.status INTO found_status FROM ${schema}.delivery d
        WHERE d.subscription = begin_delivery.subscription AND d.event_id = begin_delivery.event_id;
    RETURN CASE
        WHEN found_status IS NULL THEN 'RUN'
        WHEN found_status IN ('COMPLETED', 'CANCELLED') THEN 'DONE'
        WHEN found_status = 'PENDING' AND ${schema}.is_delivered_here(begin_delivery.subscription, begin_delivery.event_id) THEN 'RUN'
        ELSE 'WAITING'
    END;
END
$sql$;

-- Writes the duplicate guard once the work is done, into the row of the caller's own claim if there is one. Should another transaction have
-- written it although the lock was held (one that does not know the lock, or a caller with an older snapshot), the primary key refuses and
-- the work is undone with it.
-- Locks: the row. Index: primary key.
CREATE OR REPLACE FUNCTION ${schema}.complete_delivery(subscription text, event_id uuid) RETURNS void
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
#variable_conflict use_column
BEGIN
    IF ${schema}.is_delivered_here(complete_delivery.subscription, complete_delivery.event_id) THEN
        UPDATE ${schema}.delivery d SET status = 'COMPLETED', completed_at = clock_timestamp(), not_before = NULL, hold = NULL
            WHERE d.subscription = complete_delivery.subscription AND d.event_id = complete_delivery.event_id AND d.status = 'PENDING';
        IF FOUND THEN
            RETURN;
        END IF;
    END IF;
    INSERT INTO ${schema}.delivery (subscription, event_id, status, completed_at)
        VALUES (complete_delivery.subscription, complete_delivery.event_id, 'COMPLETED', clock_timestamp());
END
$sql$;

REVOKE ALL ON FUNCTION ${schema}.is_delivered_here(text, uuid) FROM PUBLIC;

-- The last round of "tailrace subscriptions rerun" that reopened the row; null if none has.
ALTER TABLE ${schema}.delivery ADD COLUMN rerun integer;
