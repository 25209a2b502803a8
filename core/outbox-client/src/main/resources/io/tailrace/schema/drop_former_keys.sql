-- Drops the keys that V001 gave the command table, whose names PostgreSQL chose. Reads no row.
DO $sql$
DECLARE
    statement text;
BEGIN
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
