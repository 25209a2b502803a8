-- One row that is unique to this database. A dump of another database's data brings a second row, whereas its row of the table
-- source is rejected as a duplicate and leaves no trace.
CREATE TABLE ${schema}.data_origin (
    id          uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    -- The id that this table had when the row was written. It differs after a restore.
    table_oid   oid NOT NULL,
    -- As in the table source, and null until that has its row.
    namespace   text,
    slot        text,
    publication text
);

INSERT INTO ${schema}.data_origin (table_oid, namespace, slot, publication)
    SELECT pg_catalog.format('%I.data_origin', ${schema_text})::regclass, s.namespace, s.slot, s.publication
    FROM (SELECT) one LEFT JOIN ${schema}.source s ON true;

COMMENT ON TABLE ${schema}.data_origin IS 'One row for each database from which the rows of these tables come.';

-- Every part compares the rows before it starts.
GRANT SELECT ON ${schema}.data_origin TO PUBLIC;

-- If an administrator runs the upgrade, the table still belongs to the owner of the others.
DO $sql$
BEGIN
    EXECUTE (SELECT pg_catalog.format('ALTER TABLE %I.data_origin OWNER TO %s', ${schema_text}, c.relowner::regrole)
        FROM pg_catalog.pg_class c WHERE c.oid = ${source_text}::regclass);
END
$sql$;
