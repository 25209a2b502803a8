-- The events that block their key. Omits other dead events: a key may have thousands, and each claim would visit them.
CREATE INDEX ON ${schema}.delivery (subscription, source, ordering_key, place)
    WHERE place IS NOT NULL AND (status = 'PENDING' OR halts);

-- Drops the index of V001, whose name PostgreSQL chose.
DO $sql$
DECLARE
    former regclass;
BEGIN
    FOR former IN SELECT i.indexrelid FROM pg_catalog.pg_index i
            WHERE i.indrelid = ${delivery_text}::regclass AND pg_catalog.pg_get_indexdef(i.indexrelid) LIKE
                '% (subscription, source, ordering_key, place) WHERE ((place IS NOT NULL) AND (status = ANY (ARRAY[''PENDING''::text, ''DEAD''::text])))' LOOP
        EXECUTE 'DROP INDEX ' || former;
    END LOOP;
END
$sql$;
