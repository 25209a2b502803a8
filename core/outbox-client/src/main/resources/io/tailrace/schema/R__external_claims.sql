-- An external handler runs outside a transaction and holds a lease on its command. A subscription's webhook holds one on the
-- inbox row of its event. Every write needs the lease's token.
-- A lease does not raise the revision, so the record stays valid for the next partition owner.
-- A command's token is compared inside coalesce. The planner could otherwise read the whole index of leased commands instead of
-- finding the id, and a long transaction keeps an entry there for each finished lease.

-- Leases a command that this transaction has claimed. Returns false if the claim is lost.
CREATE OR REPLACE FUNCTION ${schema}.begin_external(
        p_id uuid, p_turn integer, p_claim_xid bigint, p_place bigint, p_token uuid, p_lease_ms bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    UPDATE ${command} c SET
            claim_token = p_token,
            claimed_until = clock_timestamp() + p_lease_ms * interval '1 millisecond',
            place = coalesce(c.place, p_place)
        WHERE c.id = p_id AND c.turn <= p_turn AND c.status = 'PENDING'
            AND pg_current_xact_id_if_assigned()::text::bigint = p_claim_xid;
    RETURN FOUND;
END
$sql$;

-- Extends a lease, even an expired one. Returns false if another worker or an operator has changed the row.
CREATE OR REPLACE FUNCTION ${schema}.renew_external(p_id uuid, p_turn integer, p_token uuid, p_lease_ms bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    UPDATE ${command} c SET claimed_until = clock_timestamp() + p_lease_ms * interval '1 millisecond'
        WHERE c.id = p_id AND coalesce(c.claim_token = p_token, false) AND c.turn <= p_turn AND c.status = 'PENDING';
    RETURN FOUND;
END
$sql$;

-- Turns a lease back into a claim. Returns the transaction id that the stamps need, or null if the lease is lost.
-- Locks: advisory (commands, source, key), the row. Waits up to 5 s; other workers hold them only briefly.
CREATE OR REPLACE FUNCTION ${schema}.end_external(
        p_id uuid, p_source text, p_key text, p_turn integer, p_token uuid, p_limit_ms integer) RETURNS bigint
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    lim text := p_limit_ms::text;
BEGIN
    PERFORM set_config('idle_in_transaction_session_timeout', lim, true), set_config('statement_timeout', lim, true),
        set_config('lock_timeout', '5000', true);
    IF p_key IS NOT NULL THEN
        PERFORM pg_advisory_xact_lock(${schema}.lock_key('commands', p_source, p_key));
    END IF;
    UPDATE ${command} c SET claim_token = NULL, claimed_until = NULL
        WHERE c.id = p_id AND coalesce(c.claim_token = p_token, false) AND c.turn <= p_turn AND c.status = 'PENDING';
    RETURN CASE WHEN FOUND THEN pg_current_xact_id()::text::bigint END;
END
$sql$;

-- Leases an event that this transaction has claimed, and creates its row if that is missing. Returns false if the claim is lost.
CREATE OR REPLACE FUNCTION ${schema}.begin_external_delivery(
        p_subscription text, p_id uuid, p_turn integer, p_claim_xid bigint, p_name text, p_source text, p_key text,
        p_raw_partition integer, p_raw_offset bigint, p_place bigint, p_token uuid, p_lease_ms bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF pg_current_xact_id_if_assigned()::text::bigint IS DISTINCT FROM p_claim_xid THEN
        RETURN false;
    END IF;
    INSERT INTO ${schema}.delivery AS d (subscription, event_id, turn, event_name, source, ordering_key, raw_partition, raw_offset,
            place, claim_token, claimed_until)
        VALUES (p_subscription, p_id, p_turn, p_name, p_source, p_key, p_raw_partition, p_raw_offset,
            p_place, p_token, clock_timestamp() + p_lease_ms * interval '1 millisecond')
        ON CONFLICT (subscription, event_id) DO UPDATE
            SET claim_token = excluded.claim_token, claimed_until = excluded.claimed_until, place = coalesce(d.place, excluded.place)
            WHERE d.turn <= excluded.turn AND d.status = 'PENDING';
    RETURN FOUND;
END
$sql$;

-- Like renew_external, for an event.
CREATE OR REPLACE FUNCTION ${schema}.renew_external_delivery(
        p_subscription text, p_id uuid, p_turn integer, p_token uuid, p_lease_ms bigint) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    UPDATE ${schema}.delivery d SET claimed_until = clock_timestamp() + p_lease_ms * interval '1 millisecond'
        WHERE d.subscription = p_subscription AND d.event_id = p_id AND d.claim_token = p_token AND d.turn <= p_turn
            AND d.status = 'PENDING';
    RETURN FOUND;
END
$sql$;

-- Like end_external, for an event. Locks: advisory (subscription, source, key), the row.
CREATE OR REPLACE FUNCTION ${schema}.end_external_delivery(
        p_subscription text, p_id uuid, p_source text, p_key text, p_turn integer, p_token uuid, p_limit_ms integer) RETURNS bigint
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    lim text := p_limit_ms::text;
BEGIN
    PERFORM set_config('idle_in_transaction_session_timeout', lim, true), set_config('statement_timeout', lim, true),
        set_config('lock_timeout', '5000', true);
    IF p_key IS NOT NULL THEN
        PERFORM pg_advisory_xact_lock(${schema}.lock_key(p_subscription, p_source, p_key));
    END IF;
    UPDATE ${schema}.delivery d SET claim_token = NULL, claimed_until = NULL
        WHERE d.subscription = p_subscription AND d.event_id = p_id AND d.claim_token = p_token AND d.turn <= p_turn
            AND d.status = 'PENDING';
    RETURN CASE WHEN FOUND THEN pg_current_xact_id()::text::bigint END;
END
$sql$;

-- Roles that ran subscriptions before an upgrade can run one with a webhook, without a new grant.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT EXECUTE ON FUNCTION %I.%I TO %s', ${schema_text}, n.name, a.grantee::regrole)
          FROM (VALUES ('begin_external_delivery'), ('renew_external_delivery'), ('end_external_delivery')) n (name),
               pg_catalog.pg_proc f, pg_catalog.aclexplode(f.proacl) a
         WHERE f.pronamespace = pg_catalog.quote_ident(${schema_text})::regnamespace AND f.proname = 'claim_delivery'
           AND a.grantee NOT IN (0, f.proowner)
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
