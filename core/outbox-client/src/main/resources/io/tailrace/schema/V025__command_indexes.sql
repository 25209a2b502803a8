-- Gives the unique indexes of V014 and V023 to an installation that those files left alone, and finishes an interrupted conversion.
-- The options of "tailrace db migrate" that they name no longer exist. A large table is treated as in V025__lease_index.sql.
-- This file must precede the repeatable ones. With their functions, an index without the tenant would drop one of two tenants' equal keys.
DO $sql$
DECLARE
    id_index regclass;
    tenant_index regclass;
    drops text[];
    statement text;
BEGIN
    PERFORM pg_catalog.set_config('quote_all_identifiers', 'off', true);
    -- By their definitions, because PostgreSQL chose some of the names. A subscriber's primary key does not count, as it is dropped later.
    WITH known AS (
        SELECT i.indexrelid, i.indexprs IS NULL AS is_on_id, i.indisvalid AND (i.indexprs IS NULL OR i.indnkeyatts = 2) AS is_kept
        FROM pg_catalog.pg_index i
        WHERE i.indrelid = ${command_text}::regclass AND i.indisunique AND NOT i.indisprimary
            AND pg_catalog.pg_get_indexdef(i.indexrelid) ~ ' USING btree [(](id[)]$|(md5|sha256)[(].*dedup_key)')
    SELECT min(indexrelid) FILTER (WHERE is_kept AND is_on_id), min(indexrelid) FILTER (WHERE is_kept AND NOT is_on_id),
            pg_catalog.array_agg('DROP INDEX ' || indexrelid::regclass::text) FILTER (WHERE NOT is_kept)
        INTO id_index, tenant_index, drops FROM known;
    IF (id_index IS NULL OR tenant_index IS NULL) AND pg_catalog.pg_relation_size(${command_text}::regclass) > 256 * 1024 * 1024 THEN
        RAISE SQLSTATE 'TR025' USING MESSAGE = pg_catalog.format('%s needs a new index, and is too large to be locked during the build. '
            'Fix: first run tailrace db migrate, which builds the index while the table is in use', ${command_text}::regclass);
    END IF;
    -- The drops come first, because they take the strongest lock. Raising a lock later could deadlock with a claim.
    FOREACH statement IN ARRAY drops || ARRAY(
        SELECT pg_catalog.format('ALTER TABLE %s DROP CONSTRAINT %I', k.conrelid::regclass, k.conname) FROM pg_catalog.pg_constraint k
        WHERE k.conrelid = ${command_text}::regclass AND pg_catalog.pg_get_constraintdef(k.oid) = 'EXCLUDE USING hash (id WITH =)')
    LOOP
        EXECUTE statement;
    END LOOP;
    IF id_index IS NULL THEN
        CREATE UNIQUE INDEX tailrace_command_id ON ${command} (id);
    END IF;
    IF tenant_index IS NULL THEN
        CREATE UNIQUE INDEX tailrace_command_dedup_key ON ${command} (
                sha256(decode(replace(regexp_replace(dedup_key, '^(tailrace[.]next:|)tailrace[.]tenant:[^:]*:', chr(92) || '1'),
                    chr(92), repeat(chr(92), 2)), 'escape')),
                repeat(coalesce(tenant_id, ''), (dedup_key !~ '^(tailrace[.]next:|)tailrace[.]all:')::integer) COLLATE "C")
            WHERE status = 'PENDING' AND dedup_key IS NOT NULL;
    ELSIF pg_catalog.to_regclass(pg_catalog.format('%I.tailrace_command_dedup_key', ${schema_text})) IS NULL THEN
        -- Applications may recognize a duplicate by this name.
        EXECUTE pg_catalog.format('ALTER INDEX %s RENAME TO tailrace_command_dedup_key', tenant_index);
    END IF;
END
$sql$;
