-- The commands that block their key. Omits other dead commands: a key may have thousands, and each claim would visit them.
CREATE INDEX ON ${command} (ordering_key, place) WHERE place IS NOT NULL AND (status = 'PENDING' OR halts);

-- Drops the index of V001, whose name PostgreSQL chose.
DO $sql$
DECLARE
    former regclass;
BEGIN
    FOR former IN SELECT i.indexrelid FROM pg_catalog.pg_index i
            WHERE i.indrelid = ${command_text}::regclass AND pg_catalog.pg_get_indexdef(i.indexrelid) LIKE
                '% (ordering_key, place) WHERE ((place IS NOT NULL) AND (status = ANY (ARRAY[''PENDING''::text, ''DEAD''::text])))' LOOP
        EXECUTE 'DROP INDEX ' || former;
    END LOOP;
END
$sql$;
