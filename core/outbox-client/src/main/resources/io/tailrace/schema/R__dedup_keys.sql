-- A unique index allows one pending command for each dedup_key and tenant, and so decides every race. Its columns are:
--   the key's SHA-256  because a key can be too long for an index
--   the tenant         or '' for a command without one, and for a key that begins with tailrace.all:
-- The prefix tailrace.next: of on_duplicate => 'queue' comes before tailrace.all:.
--
-- The index of an upgraded installation lacks the tenant until "tailrace db migrate --tenant-index". R__dedup_reservations.sql keeps
-- the tenants apart there.

-- Whether that index is the only one on dedup_key. A conversion gives it this name last. Reads the server's cache instead of
-- pg_index, because that is cheaper, and a transaction's snapshot may be older than the conversion.
CREATE OR REPLACE FUNCTION ${schema}.has_tenant_index() RETURNS boolean
    LANGUAGE sql STABLE
    RETURN pg_catalog.pg_index_column_has_property(pg_catalog.to_regclass(${dedup_index_text}), 2, 'asc') IS NOT NULL;

-- A key without the prefix that a reservation may have given it. The index ignores that prefix, so a conversion changes no row.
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

-- The trigger zz_tailrace_dedup. It is apart from fill_command, because it needs the owner's privileges. It tells schedule_command what
-- an application's triggers have made of a row: the tenant of a trial row by an error, and the key and tenant of a row that ON CONFLICT
-- has skipped by two settings. Every name MUST be qualified, as R__inserts.sql explains.
CREATE OR REPLACE FUNCTION ${schema}.scope_dedup_key() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $sql$
BEGIN
    IF pg_catalog.current_setting('tailrace.trial_depth', true) OPERATOR(pg_catalog.=) pg_catalog.pg_trigger_depth()::pg_catalog.text THEN
        RAISE SQLSTATE 'TR001' USING MESSAGE = pg_catalog.concat(NEW.tenant_id);
    END IF;
    IF NOT ${schema}.has_tenant_index() THEN
        IF NEW.status OPERATOR(pg_catalog.=) 'PENDING' AND NOT ${schema}.skips_reservation(NEW.tenant_id) THEN
            NEW.dedup_key := ${schema}.reserve_dedup_key(NEW.dedup_key, NEW.tenant_id);
        END IF;
    END IF;
    PERFORM pg_catalog.set_config('tailrace.stored_dedup_key', NEW.dedup_key, true),
        pg_catalog.set_config('tailrace.stored_tenant', pg_catalog.concat(NEW.tenant_id), true);
    RETURN NEW;
END
$sql$;

-- Raises an error if a request would be dropped for a pending command that does other work. Versions of one name do the same work.
-- The error is no unique violation, which callers take for a harmless duplicate. It omits the other name, which the caller may not read.
-- The function keeps its name, because "db check" and "db migrate" of earlier releases require it.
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
