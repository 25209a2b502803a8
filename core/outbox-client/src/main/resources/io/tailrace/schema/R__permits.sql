-- How executors share the permits of a limit. See docs/design/fairness.md#rate-limits-and-concurrency-limits.
--   bucket  a stock of permits, named '<limit>/running' or '<limit>/rate', and for a limit per tenant followed by '/<tenant>'
--   held    the permits that an executor may be using. While it lives, only the executor lowers this number.
--   need    the permits for its running and waiting rows
--   want    the same with spares, which it gets only while nobody needs them
--   term    how long after a call the executor may still start a run
-- Functions without SECURITY DEFINER are helpers of those with it, and use their search_path.

-- Counts starts towards a rate. They are grouped by time, so that a period has about a hundred rows at most.
CREATE OR REPLACE FUNCTION ${schema}.spend_permits(p_subscription text, p_bucket text, p_period_ms bigint, p_starts integer)
    RETURNS void LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    step interval := p_period_ms * interval '10 microseconds';
    started timestamptz := clock_timestamp();
    rounded timestamptz := date_bin(step, started, timestamptz 'epoch') + step;
BEGIN
    INSERT INTO ${schema}.limit_spent AS s VALUES (p_subscription, p_bucket, rounded, p_starts, rounded + 100 * step, started)
        ON CONFLICT (subscription, bucket, started_by)
        DO UPDATE SET starts = s.starts + excluded.starts, expires_at = greatest(s.expires_at, excluded.expires_at),
            last_start = greatest(s.last_start, excluded.last_start);
END
$sql$;

-- The starts of a rate since p_from. The bound on started_by skips those that an old snapshot keeps from vacuum, and the order makes
-- the planner take the primary key.
CREATE OR REPLACE FUNCTION ${schema}.recent_starts(p_subscription text, p_bucket text, p_from timestamptz)
    RETURNS SETOF ${schema}.limit_spent LANGUAGE plpgsql VOLATILE SET enable_sort = off AS $sql$
BEGIN
    RETURN QUERY SELECT s.* FROM ${schema}.limit_spent s
        WHERE s.subscription = p_subscription AND s.bucket = p_bucket AND s.started_by >= p_from AND s.last_start >= p_from
        ORDER BY s.started_by;
END
$sql$;

-- What the subscription's shares have in their column "subscription": its name, and after a space the time of the last rekey_shares.
CREATE OR REPLACE FUNCTION ${schema}.share_key(p_subscription text) RETURNS text LANGUAGE plpgsql STABLE AS $sql$
BEGIN
    RETURN (SELECT coalesce(max(e.share_key), p_subscription) FROM ${schema}.limit_executor e WHERE e.subscription = p_subscription);
END
$sql$;

-- Moves the shares to a new key every half minute. They change many times a second, and an old snapshot keeps all their versions in
-- the index. Those stay behind under the former keys, where no call reads them.
CREATE OR REPLACE FUNCTION ${schema}.rekey_shares(p_subscription text) RETURNS void LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    old_key text;
    new_key text := concat(p_subscription, ' ', extract(epoch FROM clock_timestamp()));
BEGIN
    IF EXISTS (SELECT FROM ${schema}.limit_executor e
            WHERE e.subscription = p_subscription AND e.rekeyed_at < clock_timestamp() - interval '30 seconds') THEN
        old_key := ${schema}.share_key(p_subscription);
        UPDATE ${schema}.limit_share s SET subscription = new_key WHERE s.subscription = old_key;
        UPDATE ${schema}.limit_executor e SET share_key = new_key, rekeyed_at = clock_timestamp() WHERE e.subscription = p_subscription;
    END IF;
END
$sql$;

-- Changes whenever the server has ended all sessions. The postmaster outlives the crash of a backend, but the recovery resets the
-- statistics. A reset by an administrator only delays reclaim_permits.
CREATE OR REPLACE FUNCTION ${schema}.server_started() RETURNS timestamptz LANGUAGE sql STABLE AS $sql$
    SELECT greatest(pg_postmaster_start_time(), pg_stat_get_bgwriter_stat_reset_time());
$sql$;

-- Takes back the permits of executors that have lost their advisory lock and have not called since. An executor starts nothing later
-- than its term after its last call. After a restart or failover all have lost their locks, and get longer to reconnect.
CREATE OR REPLACE FUNCTION ${schema}.reclaim_permits(p_subscription text, p_caller uuid) RETURNS void
    LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    other ${schema}.limit_executor%ROWTYPE;
    shares text;
BEGIN
    FOR other IN SELECT e.* FROM ${schema}.limit_executor e WHERE e.subscription = p_subscription AND e.executor <> p_caller LOOP
        CONTINUE WHEN NOT pg_try_advisory_xact_lock_shared(hashtextextended('tailrace limits ' || other.executor::text, 0));
        IF other.lost_at IS NULL THEN
            UPDATE ${schema}.limit_executor e SET lost_at = clock_timestamp()
                WHERE e.subscription = p_subscription AND e.executor = other.executor;
        ELSIF clock_timestamp() - other.lost_at > interval '1 millisecond'
                * greatest(other.term_ms, CASE WHEN other.server_started <> ${schema}.server_started() THEN 30000 END) THEN
            shares := ${schema}.share_key(p_subscription);
            -- It may have used them all.
            PERFORM ${schema}.spend_permits(p_subscription, s.bucket, s.period_ms, s.held) FROM ${schema}.limit_share s
                WHERE s.subscription = shares AND s.executor = other.executor AND s.period_ms > 0 AND s.held > 0;
            DELETE FROM ${schema}.limit_share s WHERE s.subscription = shares AND s.executor = other.executor;
            DELETE FROM ${schema}.limit_executor e WHERE e.subscription = p_subscription AND e.executor = other.executor;
        END IF;
    END LOOP;
END
$sql$;

-- The permits that an executor may use: its fair part, as far as the others do not hold it. Executors get equal parts up to their
-- need. If there is not one permit for each, those that have waited longest come first. "own" need not be stored yet.
CREATE OR REPLACE FUNCTION ${schema}.deal_permits(own ${schema}.limit_share) RETURNS integer
    LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    counted_from timestamptz := clock_timestamp() - own.period_ms * interval '1 millisecond';
    shares ${schema}.limit_share[] := own || ARRAY(SELECT s FROM ${schema}.limit_share s
        WHERE s.subscription = own.subscription AND s.bucket = own.bucket AND s.executor <> own.executor);
    stock bigint;
    executors integer;
    in_need integer;
    held_by_others bigint;
    undealt bigint;
    part bigint;
    own_part bigint := 0;
    asking record;
BEGIN
    -- During a change of the configuration the lower number applies.
    SELECT min(s.capacity) FILTER (WHERE s.period_ms = own.period_ms), count(*), count(*) FILTER (WHERE s.need > 0), sum(s.held) - own.held
        INTO stock, executors, in_need, held_by_others FROM unnest(shares) s;
    IF own.period_ms > 0 THEN
        SELECT greatest(0, stock - coalesce(sum(s.starts), 0)) INTO stock
            FROM ${schema}.recent_starts(split_part(own.subscription, ' ', 1), own.bucket, counted_from) s;
    END IF;
    undealt := stock;
    FOR asking IN
        SELECT s.executor, s.need FROM unnest(shares) s WHERE s.need > 0
            ORDER BY CASE WHEN stock >= in_need THEN s.need END, s.waiting_since, s.executor
    LOOP
        part := least(asking.need, ceil(undealt::numeric / in_need));
        undealt := undealt - part;
        in_need := in_need - 1;
        IF asking.executor = own.executor THEN
            own_part := part;
        END IF;
    END LOOP;
    RETURN greatest(0, least(own.want, own_part + ceil(undealt::numeric / executors), stock - held_by_others));
END
$sql$;

-- Stores what an executor reports of one bucket, and returns the permits that it may use. Writes the share once, and only if it has
-- changed, because an old snapshot keeps every version.
CREATE OR REPLACE FUNCTION ${schema}.borrow_permits(own ${schema}.limit_share) RETURNS integer
    LANGUAGE plpgsql VOLATILE AS $sql$
DECLARE
    -- waiting_since is computed from an age, and so differs a little in each call. All executors must deal by the same value.
    jitter CONSTANT interval := interval '50 milliseconds';
    stored ${schema}.limit_share;
    granted integer;
BEGIN
    IF own.held = 0 AND own.want = 0 THEN
        DELETE FROM ${schema}.limit_share s WHERE (s.subscription, s.bucket, s.executor) = (own.subscription, own.bucket, own.executor);
        RETURN 0;
    END IF;
    SELECT s.* INTO stored FROM ${schema}.limit_share s
        WHERE (s.subscription, s.bucket, s.executor) = (own.subscription, own.bucket, own.executor);
    IF stored.waiting_since BETWEEN own.waiting_since - jitter AND own.waiting_since + jitter THEN
        own.waiting_since := stored.waiting_since;
    END IF;
    granted := ${schema}.deal_permits(own);
    own.held := greatest(own.held, granted);
    IF stored.executor IS NULL THEN
        INSERT INTO ${schema}.limit_share SELECT (own).*;
    ELSIF (own.held, own.need, own.want, own.waiting_since, own.short)
            <> (stored.held, stored.need, stored.want, stored.waiting_since, stored.short) THEN
        UPDATE ${schema}.limit_share s
            SET held = own.held, need = own.need, want = own.want, waiting_since = own.waiting_since, short = own.short
            WHERE (s.subscription, s.bucket, s.executor) = (own.subscription, own.bucket, own.executor);
    END IF;
    RETURN granted;
END
$sql$;

-- Borrows and returns permits for an executor. Returns a row for each element of p_asks. Further rows, whose "granted" is null, name
-- the buckets of which the caller may have to give permits back, so that it need not ask about the others.
-- Locks: advisory, one caller at a time for a subscription. A commit that waits for a standby keeps the lock. Without the timeout,
-- each caller that gives up and reconnects would leave a waiting backend behind.
CREATE OR REPLACE FUNCTION ${schema}.sync_permits(p_subscription text, p_executor uuid, p_generation bigint, p_asks jsonb, p_term_ms integer)
    RETURNS TABLE (bucket text, granted integer)
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off SET enable_seqscan = off
    SET lock_timeout = '5s' AS $sql$
DECLARE
    known ${schema}.limit_executor%ROWTYPE;
    started timestamptz := ${schema}.server_started();
    shares text;
    ask record;
BEGIN
    -- Behind a pooler the commit is a round trip of its own, and a frozen caller must not keep the lock.
    PERFORM set_config('idle_in_transaction_session_timeout', '500', true);
    -- On a slow database, the callers ahead of this one take longer too.
    PERFORM set_config('lock_timeout', least(p_term_ms, 5000)::text, true);
    PERFORM pg_advisory_xact_lock(${schema}.lock_key('tailrace', 'permits-' || p_subscription, ${schema_text}::text));
    SELECT e.* INTO known FROM ${schema}.limit_executor e WHERE e.subscription = p_subscription AND e.executor = p_executor;
    IF known.generation > p_generation THEN
        RAISE object_not_in_prerequisite_state USING MESSAGE = 'sync_permits: the executor has given up this connection for a newer one';
    ELSIF (known.generation, known.server_started, known.term_ms) IS DISTINCT FROM (p_generation, started, p_term_ms)
            OR known.lost_at IS NOT NULL THEN
        INSERT INTO ${schema}.limit_executor (subscription, executor, generation, server_started, term_ms, share_key)
            VALUES (p_subscription, p_executor, p_generation, started, p_term_ms, ${schema}.share_key(p_subscription))
            ON CONFLICT (subscription, executor) DO UPDATE
            SET generation = excluded.generation, server_started = excluded.server_started, term_ms = excluded.term_ms, lost_at = NULL;
    END IF;
    PERFORM ${schema}.reclaim_permits(p_subscription, p_executor);
    PERFORM ${schema}.rekey_shares(p_subscription);
    shares := ${schema}.share_key(p_subscription);
    FOR ask IN
        SELECT a.* FROM jsonb_to_recordset(p_asks) AS a (
            bucket text, capacity integer, period_ms bigint, held integer, need integer, want integer, starts integer,
            waited_ms bigint, short boolean)
    LOOP
        IF ask.starts > 0 THEN
            PERFORM ${schema}.spend_permits(p_subscription, ask.bucket, ask.period_ms, ask.starts);
        END IF;
        bucket := ask.bucket;
        granted := ${schema}.borrow_permits(ROW(
            shares, ask.bucket, p_executor, ask.capacity, ask.period_ms, ask.held, ask.need, ask.want,
            coalesce(statement_timestamp() - ask.waited_ms * interval '1 millisecond', 'infinity'), ask.short)::${schema}.limit_share);
        RETURN NEXT;
    END LOOP;
    -- This reads every version under the present key. An executor that is alone has nobody to give permits to.
    IF NOT EXISTS (SELECT FROM ${schema}.limit_executor e WHERE e.subscription = p_subscription AND e.executor <> p_executor) THEN
        RETURN;
    END IF;
    RETURN QUERY SELECT s.bucket, NULL::integer FROM ${schema}.limit_share s WHERE s.subscription = shares GROUP BY s.bucket
        HAVING bool_or(s.executor = p_executor AND s.held > 0)
           AND (bool_or(s.executor <> p_executor AND s.need > s.held) OR sum(s.held) > min(s.capacity));
END
$sql$;
