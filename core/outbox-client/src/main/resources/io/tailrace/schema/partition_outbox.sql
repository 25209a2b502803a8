-- Partitions the outbox by occurred_at. The old table becomes a partition that ends with this month, or with the next if that starts
-- within a week. Later partitions then need no rows moved; a moved row would be published again. Runs in one transaction that waits
-- for current writers, so no row is missed or published twice.
SET LOCAL lock_timeout = '5s';
DO $sql$
DECLARE
    ends timestamptz :=
        (date_trunc('month', now() AT TIME ZONE 'UTC' + interval '7 days') + interval '1 month') AT TIME ZONE 'UTC';
    has_view boolean := pg_catalog.to_regclass(pg_catalog.format('%I.outbox_insert', ${schema_text})) IS NOT NULL;
    oldest timestamptz;
    unique_id text;
    repair text;
    unread record;
    granted record;
BEGIN
    SELECT min(occurred_at) INTO oldest FROM ${outbox};
    -- Lock the view first, in the same order as an INSERT through it.
    IF has_view THEN
        LOCK TABLE ${schema}.outbox_insert IN ACCESS EXCLUSIVE MODE;
    END IF;
    LOCK TABLE ${outbox} IN ACCESS EXCLUSIVE MODE;
    IF (SELECT relkind <> 'r' FROM pg_catalog.pg_class WHERE oid = ${outbox_text}::regclass) THEN
        RAISE EXCEPTION '% is already partitioned', ${outbox_text};
    END IF;
    SELECT indexrelid::regclass::text INTO unique_id FROM pg_catalog.pg_index
        WHERE indrelid = ${outbox_text}::regclass AND indisunique AND pg_catalog.pg_get_indexdef(indexrelid) LIKE '% btree (id)';
    IF FOUND THEN
        RAISE EXCEPTION 'A partitioned outbox cannot have a unique index on id. Fix: stop using ON CONFLICT (id), then DROP INDEX %', unique_id;
    END IF;
    ALTER TABLE ${outbox} RENAME TO ${outbox_first_name};
    CREATE TABLE ${outbox} (LIKE ${outbox_first} INCLUDING ALL) PARTITION BY RANGE (occurred_at);
    EXECUTE pg_catalog.format('COMMENT ON TABLE %s IS %L', ${outbox_text},
        pg_catalog.obj_description(${outbox_first_text}::regclass, 'pg_class'));
    COMMENT ON TABLE ${outbox_first} IS NULL;
    -- The view has followed the renamed table.
    IF has_view THEN
        CREATE OR REPLACE VIEW ${schema}.outbox_insert WITH (security_barrier) AS SELECT * FROM ${outbox} WHERE false;
    END IF;
    -- A constraint that is NOT VALID on the partition must be NOT VALID on the root.
    FOR unread IN SELECT conname, pg_catalog.pg_get_constraintdef(oid) AS definition FROM pg_catalog.pg_constraint
            WHERE conrelid = ${outbox_first_text}::regclass AND contype = 'c' AND NOT convalidated
    LOOP
        EXECUTE pg_catalog.format('ALTER TABLE %s DROP CONSTRAINT %I, ADD CONSTRAINT %I %s',
            ${outbox_text}, unread.conname, unread.conname, unread.definition);
    END LOOP;
    BEGIN
        IF oldest IS NULL OR oldest >= ends THEN
            RAISE check_violation;
        END IF;
        EXECUTE pg_catalog.format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)', ${outbox_text},
            ${outbox_first_text}, date_trunc('month', oldest AT TIME ZONE 'UTC') AT TIME ZONE 'UTC', ends);
        CREATE TABLE ${outbox_default} PARTITION OF ${outbox} DEFAULT;
    EXCEPTION WHEN check_violation THEN
        -- The table is empty or has rows of a later time. As the default partition it reserves no month.
        ALTER TABLE ${outbox_first} RENAME TO ${outbox_default_name};
        ALTER TABLE ${outbox} ATTACH PARTITION ${outbox_default} DEFAULT;
    END;
    -- LIKE copies no triggers. Those of the root replace the old table's, and every partition gets them.
    FOREACH repair IN ARRAY ARRAY(SELECT statement FROM ${schema}.trigger_repairs()) LOOP
        EXECUTE repair;
    END LOOP;
    ALTER TABLE ${outbox} REPLICA IDENTITY FULL;
    ALTER TABLE ${outbox_default} REPLICA IDENTITY FULL;
    PERFORM ${schema}.set_replica_identity();
    FOR granted IN
        SELECT attname, privilege_type, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS role
        FROM pg_catalog.pg_attribute, pg_catalog.aclexplode(attacl)
        WHERE attrelid IN (SELECT relid FROM pg_catalog.pg_partition_tree(${outbox_text}) WHERE isleaf) AND NOT attisdropped
    LOOP
        EXECUTE pg_catalog.format('GRANT %s (%I) ON %s TO %s', granted.privilege_type, granted.attname, ${outbox_text}, granted.role);
    END LOOP;
    -- Inserts need privileges on the root only. Clean-up also needs them on the partitions.
    FOR granted IN
        SELECT t.name, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_catalog.quote_ident(pg_catalog.pg_get_userbyid(grantee)) END AS role,
            privilege_type AS privilege, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' ELSE '' END AS further
        FROM pg_catalog.pg_class, pg_catalog.aclexplode(relacl),
            pg_catalog.unnest(ARRAY[${outbox_text}, ${outbox_default_text}]) AS t (name)
        WHERE oid = coalesce(pg_catalog.to_regclass(${outbox_first_text}), pg_catalog.to_regclass(${outbox_default_text}))
    LOOP
        EXECUTE pg_catalog.format('GRANT %s ON %s TO %s%s', granted.privilege, granted.name, granted.role, granted.further);
    END LOOP;
END
$sql$;
-- The catalogs keep no history. The comment shows the engine that the entries which it knows lasted until this transaction.
DO $sql$
BEGIN
    EXECUTE (SELECT pg_catalog.format('COMMENT ON PUBLICATION %I IS %L', p.pubname,
            'Replaced without a gap: ' || pg_catalog.string_agg(pg_catalog.format('%s/%s', r.oid, r.xmin), ' '))
        FROM pg_catalog.pg_publication p LEFT JOIN pg_catalog.pg_publication_rel r ON r.prpubid = p.oid
        WHERE p.pubname = ${publication_text} GROUP BY p.pubname);
END
$sql$;
ALTER PUBLICATION ${publication} SET TABLE
    ${outbox} (${outbox_columns}),
    ${command} (${command_columns});
