-- Advice for each login that could dump the database before the migration, and now cannot. Nothing is granted unasked, because a
-- dump has the signing key. A role that owns the database or may insert is taken for an application's.
SELECT pg_catalog.format(
        'pg_dump by role %1$I now fails, because it may not read all of Tailrace''s tables. '
        || CASE WHEN l.is_application
            THEN 'They hold %5$s, which an application should not read. '
                'So give the backup a login of its own, as the administrator: CREATE ROLE %2$I LOGIN IN ROLE %1$I; '
            ELSE 'If it may read %5$s, run: ' END
        || 'GRANT USAGE ON SCHEMA %3$I TO %2$I; GRANT SELECT ON ALL TABLES IN SCHEMA %3$I TO %2$I; '
        'ALTER DEFAULT PRIVILEGES FOR ROLE %4$I IN SCHEMA %3$I GRANT SELECT ON TABLES TO %2$I;',
        r.rolname, r.rolname || CASE WHEN l.is_application THEN '_backup' ELSE '' END, ${schema_text}, current_user,
        CASE WHEN pg_catalog.to_regclass(pg_catalog.format('%I.message_key', ${schema_text}::text)) IS NULL
            THEN 'the inbox''s keys and errors' ELSE 'all payloads and the key that signs messages' END)
FROM pg_catalog.pg_roles r, LATERAL (SELECT
        EXISTS (SELECT FROM pg_catalog.pg_database d
            WHERE d.datname = pg_catalog.current_database() AND pg_catalog.pg_has_role(r.oid, d.datdba, 'USAGE'))
        OR EXISTS (SELECT FROM pg_catalog.pg_class c
            WHERE c.relkind IN ('r', 'p') AND pg_catalog.has_table_privilege(r.oid, c.oid, 'INSERT'))) l (is_application)
WHERE r.oid = ANY (${former_backup_roles}::oid[]) AND r.oid <> ALL ((
${backup_roles})::oid[])
ORDER BY r.rolname
