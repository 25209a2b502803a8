-- An external handler runs outside a transaction and holds a lease on its command. Every write needs the lease's token.
-- A lease does not raise the revision, so the record stays valid for the next partition owner.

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
        WHERE c.id = p_id AND c.claim_token = p_token AND c.turn <= p_turn AND c.status = 'PENDING';
    RETURN FOUND;
END
$sql$;

-- The same at any revision, for older executors.
CREATE OR REPLACE FUNCTION ${schema}.renew_external(p_id uuid, p_token uuid, p_lease_ms bigint) RETURNS boolean
    LANGUAGE sql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
    SELECT ${schema}.renew_external(p_id, 2147483647, p_token, p_lease_ms);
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
        WHERE c.id = p_id AND c.claim_token = p_token AND c.turn <= p_turn AND c.status = 'PENDING';
    RETURN CASE WHEN FOUND THEN pg_current_xact_id()::text::bigint END;
END
$sql$;
