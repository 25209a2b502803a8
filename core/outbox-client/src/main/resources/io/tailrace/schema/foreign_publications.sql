-- The publications because of which PostgreSQL refuses UPDATE or DELETE on a table or one of its partitions. Reads catalogs only.
-- Parameters: the qualified table twice, Tailrace's own publication.
WITH leaf AS (
    SELECT c.oid, format('%I.%I', n.nspname, c.relname) AS name, c.relreplident = 'f' AS is_full,
        ARRAY(SELECT unnest(i.indkey::int2[]) FROM pg_catalog.pg_index i WHERE i.indrelid = c.oid
            AND CASE c.relreplident WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END) AS key,
        c.oid || ARRAY(SELECT a.relid::oid FROM pg_catalog.pg_partition_ancestors(c.oid) a) AS lineage
    FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind = 'r' AND c.oid IN (SELECT t.relid FROM pg_catalog.pg_partition_tree(to_regclass(?)) t UNION SELECT to_regclass(?))
), published AS (
    SELECT l.name, quote_ident(p.pubname) AS publication, CASE
        WHEN r.prattrs IS NOT NULL AND (l.is_full OR NOT l.key <@ r.prattrs::int2[]) THEN 'column list'
        WHEN l.is_full THEN NULL
        WHEN l.key = '{}' THEN 'no identity'
        WHEN EXISTS (SELECT FROM regexp_matches(r.prqual::text, ':varattno ([0-9]+)', 'g') AS used (number)
            WHERE used.number[1]::int2 <> ALL (l.key)) THEN 'row filter' END AS obstacle
    FROM leaf l CROSS JOIN pg_catalog.pg_publication p
    LEFT JOIN pg_catalog.pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = ANY (l.lineage)
    WHERE (p.pubupdate OR p.pubdelete) AND p.pubname <> ? AND (p.puballtables OR r.oid IS NOT NULL OR EXISTS (
        SELECT FROM pg_catalog.pg_publication_namespace s JOIN pg_catalog.pg_class c ON c.relnamespace = s.pnnspid
        WHERE s.pnpubid = p.oid AND c.oid = ANY (l.lineage)))
)
SELECT DISTINCT name, publication, obstacle FROM published WHERE obstacle IS NOT NULL ORDER BY 1, 2
