-- A unique index allows one pending command for each dedup_key and tenant, and so decides every race. Its columns are:
--   the key's SHA-256  because a key can be too long for an index
--   the tenant         or '' for a command without one, and for a key that begins with tailrace.all:
-- The prefix tailrace.next: of on_duplicate => 'queue' comes before tailrace.all:.

-- A key without the prefix tailrace.tenant:<tenant>:, which stored commands can have from the time when the index lacked the tenant.
-- The index ignores that prefix.
CREATE OR REPLACE FUNCTION ${schema}.plain_dedup_key(p_key text) RETURNS text
    LANGUAGE sql IMMUTABLE
    RETURN pg_catalog.regexp_replace(p_key, '^(tailrace[.]next:|)tailrace[.]tenant:[^:]*:', E'\\1');

-- Does the work of pending_command. Repeats the expressions of the index. A plan from when the table was empty would scan the table for
-- each row of a large batch.
CREATE OR REPLACE FUNCTION ${schema}.search_tenant_index(p_key text, p_tenant text, OUT id uuid, OUT address tid)
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp SET jit = off SET enable_seqscan = off
    SET plan_cache_mode = force_generic_plan AS $sql$
DECLARE
    hash bytea := sha256(decode(replace(${schema}.plain_dedup_key(p_key), chr(92), repeat(chr(92), 2)), 'escape'));
BEGIN
    IF p_tenant IS NULL THEN
        SELECT c.id, c.ctid INTO id, address FROM ${command} c
            WHERE sha256(decode(replace(${schema}.plain_dedup_key(c.dedup_key), chr(92), repeat(chr(92), 2)), 'escape')) = hash
                AND c.status = 'PENDING' AND c.dedup_key = p_key LIMIT 1;
        RETURN;
    END IF;
    SELECT c.id, c.ctid INTO id, address FROM ${command} c
        WHERE sha256(decode(replace(${schema}.plain_dedup_key(c.dedup_key), chr(92), repeat(chr(92), 2)), 'escape')) = hash
            AND repeat(coalesce(c.tenant_id, ''), (c.dedup_key !~ '^(tailrace[.]next:|)tailrace[.]all:')::integer) COLLATE "C"
                = repeat(p_tenant, (p_key !~ '^(tailrace[.]next:|)tailrace[.]all:')::integer)
            AND c.status = 'PENDING' AND c.dedup_key IS NOT NULL LIMIT 1;
END
$sql$;

-- Raises an error if a request would be dropped for a pending command that does other work. Versions of one name do the same work.
-- The error is no unique violation, which callers take for a harmless duplicate. It omits the other name, which the caller may not read.
-- The function keeps its name, because "db check" and "db migrate" of release 0.7 require it.
CREATE OR REPLACE FUNCTION ${schema}.warn_of_other_name(p_pending uuid, p_name text) RETURNS void
    LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF EXISTS (SELECT FROM ${command} c WHERE c.id = p_pending AND c.command_name <> p_name
            AND regexp_replace(c.command_name, '[.]v[1-9][0-9]*$', '') <> regexp_replace(p_name, '[.]v[1-9][0-9]*$', '')) THEN
        RAISE invalid_parameter_value USING
            MESSAGE = format('schedule_command: %s would never run, because the pending command %s has its dedup_key and another name',
                p_name, p_pending),
            HINT = 'Put the command''s name into its dedup_key. If the names share the key on purpose, use the mode reject or replace.';
    END IF;
END
$sql$;
