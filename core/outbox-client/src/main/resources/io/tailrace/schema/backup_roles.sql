-- The logins that can dump this database: they may read all its tables and sequences. If it has none, only its owner counts.
WITH dumped AS (
    SELECT c.oid, c.relnamespace FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p', 'S') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend e
            WHERE e.classid = 'pg_catalog.pg_class'::regclass AND e.objid = c.oid AND e.deptype = 'e'))
SELECT ARRAY(SELECT r.oid FROM pg_catalog.pg_roles r JOIN pg_catalog.pg_database d ON d.datname = pg_catalog.current_database()
    WHERE r.rolcanlogin AND (pg_catalog.pg_has_role(r.oid, d.datdba, 'USAGE') OR EXISTS (SELECT FROM dumped))
        AND NOT EXISTS (SELECT FROM dumped t WHERE NOT (pg_catalog.has_table_privilege(r.oid, t.oid, 'SELECT')
            AND pg_catalog.has_schema_privilege(r.oid, t.relnamespace, 'USAGE'))))
