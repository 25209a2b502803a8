-- Paused command and event names. A name is paused while it has a row in the pause table; '*' pauses a whole subscription.
-- A worker writes the name into a row's "hold" column. wake_held later wakes rows whose name is no longer in the table.
-- So a stamp and a resume may commit in either order, and a crash between them strands no row.
-- An operator may pause a pattern such as 'billing.*'. Workers match it, and write the pattern into "hold" in place of the name.
-- The circuit breaker of one tenant pauses '<name>@<tenant>', which workers write into "hold" in the same way.
-- Limits park rows with the same stamp, and R__parking.sql wakes those.
-- Commands use the subscription 'commands'.

-- The paused names, and whether a circuit breaker's probe is due.
CREATE OR REPLACE FUNCTION ${schema}.held_names(p_subscription text) RETURNS TABLE (name text, kind text, probe uuid, probe_due boolean)
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT p.name, p.kind, p.probe, coalesce(p.probe_at <= clock_timestamp(), false) FROM ${schema}.pause p
        WHERE p.subscription = p_subscription;
$sql$;

-- Pauses a name for an executor. Returns false if it is already paused; only 'broken' replaces 'missing'.
-- Locks: the name's row, waiting if necessary.
CREATE OR REPLACE FUNCTION ${schema}.hold_name(
        p_subscription text, p_name text, p_kind text, p_by text, p_note text, p_probe_ms bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    INSERT INTO ${schema}.pause AS p (subscription, name, kind, "by", note, probe_at)
        VALUES (p_subscription, p_name, p_kind, p_by, p_note, clock_timestamp() + p_probe_ms * interval '1 millisecond')
        ON CONFLICT (subscription, name) DO UPDATE
            SET kind = excluded.kind, since = excluded.since, "by" = excluded."by", note = excluded.note, probe_at = excluded.probe_at,
                probe = NULL
            WHERE p.kind = 'missing' AND excluded.kind = 'broken';
    RETURN FOUND;
END
$sql$;

-- Replaces the mark of a 'missing' pause, which is its column "probe". Returns false if the mark is no longer p_seen.
-- An executor that wants the name's events to wait writes a new random mark every few seconds. The nil UUID says that they are set
-- aside. Such a pause holds no rows, and stays until an executor resumes the name.
CREATE OR REPLACE FUNCTION ${schema}.mark_missing(p_subscription text, p_name text, p_seen uuid, p_mark uuid, p_note text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    UPDATE ${schema}.pause p SET probe = p_mark, note = coalesce(p_note, p.note)
        WHERE p.subscription = p_subscription AND p.name = p_name AND p.kind = 'missing' AND p.probe IS NOT DISTINCT FROM p_seen;
    RETURN FOUND;
END
$sql$;

-- Resumes a name. Returns false unless it was paused with this kind.
CREATE OR REPLACE FUNCTION ${schema}.release_name(p_subscription text, p_name text, p_kind text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    DELETE FROM ${schema}.pause p WHERE p.subscription = p_subscription AND p.name = p_name AND p.kind = p_kind;
    RETURN FOUND;
END
$sql$;

-- Pauses a name for an operator, replacing any other kind of pause.
CREATE OR REPLACE FUNCTION ${schema}.pause_name(p_subscription text, p_name text, p_by text, p_note text) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    INSERT INTO ${schema}.pause AS p (subscription, name, kind, "by", note)
        VALUES (p_subscription, p_name, 'paused', p_by, p_note)
        ON CONFLICT (subscription, name) DO UPDATE
            SET kind = excluded.kind, since = excluded.since, "by" = excluded."by", note = excluded.note, probe = NULL, probe_at = NULL
            WHERE p.kind <> 'paused';
    RETURN CASE WHEN FOUND THEN 'OK' ELSE 'ALREADY_PAUSED' END;
END
$sql$;

-- Resumes a name for an operator, whatever paused it. Also closes the circuit breakers of its tenants.
CREATE OR REPLACE FUNCTION ${schema}.resume_name(p_subscription text, p_name text) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    DELETE FROM ${schema}.pause p WHERE p.subscription = p_subscription
        AND (p.name = p_name OR (p.kind = 'broken' AND split_part(p.name, '@', 1) = p_name));
    RETURN CASE WHEN FOUND THEN 'OK' ELSE 'NOT_HELD' END;
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.pause_commands(name text, "by" text DEFAULT NULL, note text DEFAULT NULL) RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF name IS NULL OR length(name) NOT BETWEEN 1 AND 200 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'pause_commands: name must have 1 to 200 characters';
    END IF;
    RETURN ${schema}.pause_name('commands', name, "by", note);
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.resume_commands(name text) RETURNS text
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.resume_name('commands', resume_commands.name);
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.pause_events(subscription text, name text DEFAULT '*', "by" text DEFAULT NULL, note text DEFAULT NULL)
    RETURNS text
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF subscription IS NULL OR subscription = 'commands' OR length(subscription) NOT BETWEEN 1 AND 64 THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'pause_events: subscription must have 1 to 64 characters; for commands call pause_commands';
    END IF;
    IF name IS NULL OR length(name) NOT BETWEEN 1 AND 200 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'pause_events: name must be * or have 1 to 200 characters';
    END IF;
    RETURN ${schema}.pause_name(subscription, name, "by", note);
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.resume_events(subscription text, name text DEFAULT '*') RETURNS text
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.resume_name(resume_events.subscription, resume_events.name);
$sql$;

-- Makes a command wait until its name is resumed, without using an attempt.
CREATE OR REPLACE FUNCTION ${schema}.stamp_held(
        p_id uuid, p_turn integer, p_claim_xid bigint, p_place bigint, p_name text, p_error text)
    RETURNS TABLE (turn integer, attempts integer, place bigint, wait_ms bigint, not_before_ms bigint, first_failed_ms bigint,
        failed_ms bigint)
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.note_run('commands', p_id, c.created_at, p_claim_xid, 0, p_error, false)
        FROM ${command} c WHERE c.id = p_id AND p_error IS NOT NULL;
    UPDATE ${command} c SET
            turn = greatest(c.turn, p_turn) + 1,
            place = coalesce(c.place, p_place),
            not_before = 'infinity',
            hold = p_name,
            last_error = coalesce(p_error, c.last_error)
        WHERE c.id = p_id AND c.turn <= p_turn AND c.status = 'PENDING'
            AND pg_current_xact_id_if_assigned()::text::bigint = p_claim_xid
        RETURNING c.turn, c.attempts, c.place, ${schema}.millis_until(c.not_before), ${schema}.millis(c.not_before),
            ${schema}.millis(c.first_failed_at), ${schema}.millis(c.failed_at);
$sql$;

-- The same for an event. The inbox needs finite times, so not_before is the time of the stamp plus 100 years.
CREATE OR REPLACE FUNCTION ${schema}.stamp_delivery_held(
        p_subscription text, p_id uuid, p_turn integer, p_claim_xid bigint, p_place bigint, p_name text, p_error text)
    RETURNS TABLE (turn integer, attempts integer, place bigint, wait_ms bigint, not_before_ms bigint, first_failed_ms bigint,
        failed_ms bigint)
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.note_run(p_subscription, p_id, d.created_at, p_claim_xid, 0, p_error, false)
        FROM ${schema}.delivery d WHERE d.subscription = p_subscription AND d.event_id = p_id AND p_error IS NOT NULL;
    UPDATE ${schema}.delivery d SET
            turn = greatest(d.turn, p_turn) + 1,
            place = coalesce(d.place, p_place),
            not_before = clock_timestamp() + interval '100 years',
            hold = p_name,
            last_error = coalesce(p_error, d.last_error)
        WHERE d.subscription = p_subscription AND d.event_id = p_id AND d.turn <= p_turn AND d.status = 'PENDING'
            AND pg_current_xact_id_if_assigned()::text::bigint = p_claim_xid
        RETURNING d.turn, d.attempts, d.place, ${schema}.delivery_wait(d.not_before), ${schema}.delivery_millis(d.not_before),
            ${schema}.delivery_millis(d.first_failed_at), ${schema}.delivery_millis(d.failed_at);
$sql$;

-- Makes a command due and tells the router. The caller has locked the row.
CREATE OR REPLACE FUNCTION ${schema}.wake_command(p_id uuid) RETURNS void
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    command ${command}%ROWTYPE;
BEGIN
    UPDATE ${command} c SET turn = c.turn + 1, not_before = clock_timestamp(), hold = NULL
        WHERE c.id = p_id RETURNING c.* INTO command;
    PERFORM ${schema}.emit_control('run-now', command);
END
$sql$;

-- The same for an event.
CREATE OR REPLACE FUNCTION ${schema}.wake_delivery(p_subscription text, p_id uuid) RETURNS void
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    d ${schema}.delivery%ROWTYPE;
BEGIN
    UPDATE ${schema}.delivery t SET turn = t.turn + 1, not_before = clock_timestamp(), hold = NULL
        WHERE t.subscription = p_subscription AND t.event_id = p_id RETURNING t.* INTO d;
    PERFORM ${schema}.emit_event_due(d, d.turn);
END
$sql$;

-- Closes the circuit breakers that nobody probes, because no row waits, or because no executor knows the handler or the tenant's pause.
CREATE OR REPLACE FUNCTION ${schema}.expire_breakers(p_subscription text) RETURNS void
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    DELETE FROM ${schema}.pause p WHERE p.subscription = p_subscription AND p.name IN (
        SELECT t.name FROM ${schema}.pause t
            WHERE t.subscription = p_subscription AND t.kind = 'broken' AND t.probe_at < clock_timestamp() - interval '10 minutes'
            FOR UPDATE SKIP LOCKED);
$sql$;

-- The first hold after p_hold that a row has, or the very first if p_hold is empty. For min(), the planner reads all held rows if its
-- statistics know of few. Index: (hold, place).
CREATE OR REPLACE FUNCTION ${schema}.hold_after(p_subscription text, p_hold text) RETURNS text
    LANGUAGE plpgsql VOLATILE SET enable_sort = off AS $sql$
BEGIN
    IF p_subscription = 'commands' THEN
        RETURN (SELECT c.hold FROM ${command} c WHERE c.hold > p_hold ORDER BY c.hold LIMIT 1);
    END IF;
    RETURN (SELECT d.hold FROM ${schema}.delivery d WHERE d.subscription = p_subscription AND d.hold > p_hold ORDER BY d.hold LIMIT 1);
END
$sql$;

-- Wakes up to p_limit rows whose hold is neither paused nor parked, and returns their number. Parked holds lie together in the index,
-- and few among them ever need this. So a call visits a hundred and jumps over the others, and the next call goes on from there.
CREATE OR REPLACE FUNCTION ${schema}.wake_resumed(p_subscription text, p_limit integer) RETURNS integer
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    held text := ${schema}.hold_after(p_subscription, '');
    parked integer := 0;
    began_after text;
    stopped_at text;
    woken integer := 0;
BEGIN
    WHILE held IS NOT NULL AND woken < p_limit LOOP
        IF starts_with(held, 'limit ') AND ${schema}.is_parked(p_subscription, held) THEN
            parked := parked + 1;
            IF parked = 1 THEN
                SELECT max(r.walked_to) INTO began_after FROM ${schema}.limit_rule r WHERE r.subscription = p_subscription;
                held := greatest(held, began_after);
            ELSIF parked = 100 THEN
                stopped_at := held;
                SELECT greatest(held, max(b.hold)) INTO held FROM ${schema}.limit_backlog b WHERE b.subscription = p_subscription;
            END IF;
        ELSIF NOT EXISTS (SELECT FROM ${schema}.pause p WHERE p.subscription = p_subscription
                AND p.name IN (held, CASE WHEN p_subscription <> 'commands' THEN '*' END)
                AND (p.kind <> 'missing' OR p.probe IS DISTINCT FROM '00000000-0000-0000-0000-000000000000')) THEN
            woken := woken + (SELECT count(*) FROM ${schema}.wake_parked(p_subscription, held, p_limit - woken));
        END IF;
        held := ${schema}.hold_after(p_subscription, held);
    END LOOP;
    IF woken < p_limit AND stopped_at IS DISTINCT FROM began_after THEN
        UPDATE ${schema}.limit_rule r SET walked_to = stopped_at WHERE r.subscription = p_subscription AND r.name IN (
            SELECT t.name FROM ${schema}.limit_rule t WHERE t.subscription = p_subscription FOR UPDATE SKIP LOCKED);
    END IF;
    RETURN woken;
END
$sql$;

-- Wakes up to p_limit commands of resumed names, in order, and returns their number. Deletes unused 'missing' pauses.
-- Executors call this each second, so it also does the other periodic work for commands.
-- Locks: advisory, one caller at a time; the rows. Locked rows are left to the next call. Index: (hold, place).
CREATE OR REPLACE FUNCTION ${schema}.wake_held(p_limit integer) RETURNS integer
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    woken integer;
BEGIN
    IF NOT pg_try_advisory_xact_lock(${schema}.lock_key('tailrace', 'wake-held', ${schema_text}::text)) THEN
        RETURN 0;
    END IF;
    PERFORM ${schema}.expire_limits('commands');
    PERFORM ${schema}.expire_deleted();
    PERFORM ${schema}.apply_cancel_requests();
    PERFORM ${schema}.expire_breakers('commands');
    woken := ${schema}.wake_resumed('commands', p_limit);
    DELETE FROM ${schema}.pause p
        WHERE p.subscription = 'commands' AND p.kind = 'missing' AND p.since < clock_timestamp() - interval '1 minute'
            AND NOT EXISTS (SELECT FROM ${command} c WHERE c.hold = p.name);
    RETURN woken;
END
$sql$;

-- The same for events. Skips those stamped in the last two seconds: if the executor's reply reached the router after the wake-up,
-- the event would keep waiting. Also reserves the subscription's name in the inbox, because executors call this
-- each second for the subscriptions that they run.
-- Index: (subscription, hold, place).
CREATE OR REPLACE FUNCTION ${schema}.wake_held_events(p_subscription text, p_limit integer) RETURNS integer
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    woken integer;
BEGIN
    IF NOT pg_try_advisory_xact_lock(${schema}.lock_key('tailrace', 'wake-held-' || p_subscription, ${schema_text}::text)) THEN
        RETURN 0;
    END IF;
    IF NOT EXISTS (SELECT FROM ${schema}.inbox_owner o WHERE o.subscription = p_subscription AND o.role_name = '') THEN
        INSERT INTO ${schema}.inbox_owner (subscription) VALUES (p_subscription) ON CONFLICT DO NOTHING;
    END IF;
    PERFORM ${schema}.expire_limits(p_subscription);
    PERFORM ${schema}.expire_breakers(p_subscription);
    woken := ${schema}.wake_resumed(p_subscription, p_limit);
    DELETE FROM ${schema}.pause p
        WHERE p.subscription = p_subscription AND p.kind = 'missing' AND p.since < clock_timestamp() - interval '1 minute'
            AND p.probe IS DISTINCT FROM '00000000-0000-0000-0000-000000000000'
            AND NOT EXISTS (SELECT FROM ${schema}.delivery d WHERE d.subscription = p_subscription AND d.hold = p.name);
    RETURN woken;
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.wake_held(p_subscription text, p_limit integer) RETURNS integer
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT CASE WHEN p_subscription = 'commands' THEN ${schema}.wake_held(p_limit)
        ELSE ${schema}.wake_held_events(p_subscription, p_limit) END;
$sql$;

-- Locks the oldest or newest unblocked row of a hold that lies after (p_place, p_id), or anywhere if they are null.
-- With p_untried, it takes only a row that has never failed. Index: (hold, place).
CREATE OR REPLACE FUNCTION ${schema}.lock_probe(
        p_subscription text, p_hold text, p_untried boolean, p_newest boolean, p_place bigint, p_id uuid, OUT place bigint, OUT id uuid)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    EXECUTE format(CASE WHEN p_subscription = 'commands' THEN $query$
            SELECT c.place, c.id FROM %2$s c
                WHERE c.hold = $2 AND c.status = 'PENDING' AND (c.last_error IS NULL OR NOT $3)
                    AND ($4 IS NULL OR (c.place, c.id) > ($4, $5))
                    AND (c.ordering_key IS NULL OR %1$I.waiting_before(c.ordering_key, c.place, c.id) IS NULL)
            $query$ ELSE $query$
            SELECT d.place, d.event_id FROM %1$I.delivery d
                WHERE d.subscription = $1 AND d.hold = $2 AND d.status = 'PENDING' AND (d.last_error IS NULL OR NOT $3)
                    AND ($4 IS NULL OR (d.place, d.event_id) > ($4, $5))
                    AND d.not_before <= clock_timestamp() + interval '100 years' - interval '2 seconds'
                    AND (d.ordering_key IS NULL OR %1$I.delivery_before($1, d.source, d.ordering_key, d.place, d.event_id) IS NULL)
            $query$ END || 'ORDER BY 1 %3$s, 2 %3$s LIMIT 1 FOR UPDATE SKIP LOCKED',
            ${schema_text}, ${command_text}, CASE WHEN p_newest THEN 'DESC' ELSE 'ASC' END)
        INTO place, id USING p_subscription, p_hold, p_untried, p_place, p_id;
END
$sql$;

-- Wakes one unblocked row to probe an open circuit breaker. Returns its id, or null if no probe is due or no row waits. The next
-- probe is due after p_lease_ms. Rows that have never failed come first: in turn the newest, which is least like those that opened
-- the breaker, and the oldest, so that none waits for ever. Then probes rotate, so a row that always fails cannot keep it open.
-- Locks: the name's row and up to two waiting rows.
CREATE OR REPLACE FUNCTION ${schema}.probe_held(p_subscription text, p_name text, p_lease_ms bigint) RETURNS uuid
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    last_place bigint;
    last_id uuid;
    chosen record;
BEGIN
    SELECT p.probed_place, p.probed_id INTO last_place, last_id FROM ${schema}.pause p
        WHERE p.subscription = p_subscription AND p.name = p_name AND p.kind = 'broken' AND p.probe_at <= clock_timestamp()
        FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;
    chosen := ${schema}.lock_probe(p_subscription, p_name, true, false, NULL, NULL);
    IF chosen.id IS NULL THEN
        chosen := ${schema}.lock_probe(p_subscription, p_name, false, false, last_place, last_id);
    ELSIF last_id IS NULL OR (last_place, last_id) <= (chosen.place, chosen.id) THEN
        -- The last probe, if any, took the oldest.
        chosen := ${schema}.lock_probe(p_subscription, p_name, true, true, NULL, NULL);
    END IF;
    IF chosen.id IS NULL THEN
        chosen := ${schema}.lock_probe(p_subscription, p_name, false, false, NULL, NULL);
    END IF;
    IF chosen.id IS NULL THEN
        RETURN NULL;
    ELSIF p_subscription = 'commands' THEN
        PERFORM ${schema}.wake_command(chosen.id);
    ELSE
        PERFORM ${schema}.wake_delivery(p_subscription, chosen.id);
    END IF;
    UPDATE ${schema}.pause p SET probe = chosen.id, probe_at = clock_timestamp() + p_lease_ms * interval '1 millisecond',
            probed_place = chosen.place, probed_id = chosen.id
        WHERE p.subscription = p_subscription AND p.name = p_name;
    RETURN chosen.id;
END
$sql$;

-- Schedules the next probe after a failed one.
CREATE OR REPLACE FUNCTION ${schema}.put_off_probe(p_subscription text, p_name text, p_after_ms bigint) RETURNS void
    LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
    UPDATE ${schema}.pause p SET probe = NULL, probe_at = clock_timestamp() + p_after_ms * interval '1 millisecond'
        WHERE p.subscription = p_subscription AND p.name = p_name AND p.kind = 'broken';
$sql$;
