-- A slot cannot be created in a transaction that has written. Creating it waits for all open transactions.
DO $sql$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_catalog.pg_publication WHERE pubname = ${publication_text}) THEN
        RAISE EXCEPTION 'publication % does not exist; create it before the slot', ${publication_text};
    ELSIF EXISTS (SELECT FROM pg_catalog.pg_replication_slots
            WHERE slot_name = ${slot_text} AND database = pg_catalog.current_database()) THEN
        RAISE EXCEPTION 'slot % already exists in this database; run tailrace db migrate, which checks it and finishes the installation',
            ${slot_text};
    ELSIF EXISTS (SELECT FROM pg_catalog.pg_replication_slots WHERE slot_name = ${slot_text}) THEN
        RAISE EXCEPTION 'slot % belongs to another database of this server; configure another namespace, or for tests use tailrace db script --only tables',
            ${slot_text};
    ELSIF pg_catalog.current_setting('server_version_num')::int >= 170000 THEN
        -- Not temporary, not two-phase, with failover: a standby that synchronizes slots keeps this one.
        EXECUTE 'SELECT pg_catalog.pg_create_logical_replication_slot($1, $2, false, false, true)' USING ${slot_text}, 'pgoutput';
    ELSE
        EXECUTE 'SELECT pg_catalog.pg_create_logical_replication_slot($1, $2)' USING ${slot_text}, 'pgoutput';
    END IF;
-- The handler makes this block a subtransaction. Without one, PostgreSQL fails with "snapshot reference is not owned by
-- resource owner" if another session commits a catalog change while the slot is created.
EXCEPTION WHEN OTHERS THEN
    RAISE;
END
$sql$;
