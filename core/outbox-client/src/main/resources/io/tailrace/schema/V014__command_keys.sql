-- Replaces the keys of V001: ON CONFLICT (id) cannot use an exclusion constraint, and a server in FIPS mode has no md5().
-- Only in a new installation, which has no source row yet. Elsewhere the table may be large, and the "db check" and "db migrate" of
-- earlier releases refuse these keys, so the operator chooses the time: tailrace db migrate --rebuild-command-keys.
DO $sql$
DECLARE
    statement text;
BEGIN
    IF EXISTS (SELECT FROM ${schema}.source) OR EXISTS (SELECT FROM ${command}) THEN
        RETURN;
    END IF;
    CREATE UNIQUE INDEX tailrace_command_id ON ${command} (id);
    -- One pending command for each dedup_key, of any length. decode yields the key's bytes; convert_to is not immutable.
    CREATE UNIQUE INDEX tailrace_command_dedup_key
        ON ${command} (sha256(decode(replace(dedup_key, chr(92), repeat(chr(92), 2)), 'escape')))
        WHERE status = 'PENDING' AND dedup_key IS NOT NULL;
    PERFORM pg_catalog.set_config('quote_all_identifiers', 'off', true);
    FOR statement IN
        SELECT pg_catalog.format('ALTER TABLE %s DROP CONSTRAINT %I', k.conrelid::regclass, k.conname)
          FROM pg_catalog.pg_constraint k
         WHERE k.conrelid = ${command_text}::regclass AND pg_catalog.pg_get_constraintdef(k.oid) = 'EXCLUDE USING hash (id WITH =)'
        UNION ALL
        SELECT 'DROP INDEX ' || i.indexrelid::regclass::text
          FROM pg_catalog.pg_index i
         WHERE i.indrelid = ${command_text}::regclass AND pg_catalog.pg_get_expr(i.indexprs, i.indrelid) = 'md5(dedup_key)'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$sql$;
