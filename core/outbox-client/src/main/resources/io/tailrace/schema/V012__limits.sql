-- The engine holds several copies of a row in memory, so an oversized row would stop the capture. Binary payloads count twice,
-- because they are decoded as hex. NOT VALID avoids a table scan. An existing larger command can still run, but cannot be
-- rescheduled before its first run.
ALTER TABLE ${outbox} ADD CONSTRAINT row_size_check CHECK (
    octet_length(event_name) + coalesce(octet_length(headers::text), 0) + coalesce(octet_length(payload::text), 0)
        + 2::bigint * coalesce(octet_length(payload_binary), 0) <= 67108864) NOT VALID;
ALTER TABLE ${command} ADD CONSTRAINT row_size_check CHECK (
    octet_length(command_name) + coalesce(octet_length(headers::text), 0) + coalesce(octet_length(payload::text), 0)
        + 2::bigint * coalesce(octet_length(payload_binary), 0) <= 67108864
    OR place IS NOT NULL OR status <> 'PENDING') NOT VALID;

-- Validates empty plain tables, because release 0.1.0 cannot partition a table with a NOT VALID constraint.
-- A partitioned table always has size 0; validating it would lock and scan every partition.
DO $sql$
BEGIN
    IF (SELECT relkind = 'r' AND pg_catalog.pg_relation_size(oid) = 0 FROM pg_catalog.pg_class WHERE oid = ${outbox_text}::regclass) THEN
        ALTER TABLE ${outbox} VALIDATE CONSTRAINT row_size_check;
    END IF;
    IF (SELECT relkind = 'r' AND pg_catalog.pg_relation_size(oid) = 0 FROM pg_catalog.pg_class WHERE oid = ${command_text}::regclass) THEN
        ALTER TABLE ${command} VALIDATE CONSTRAINT row_size_check;
    END IF;
END
$sql$;

-- Clean-up and recovery go by the time of the insert. That is occurred_at, except for the events in this table. It is no column of the
-- outbox, because COPY, ATTACH PARTITION and SELECT * depend on the list of columns. It has no key, because events may share an id.
CREATE TABLE ${schema}.dated_event (
    id          uuid NOT NULL,
    occurred_at timestamptz NOT NULL,
    inserted_at timestamptz NOT NULL
);
CREATE INDEX ON ${schema}.dated_event (id);
ALTER TABLE ${schema}.dated_event REPLICA IDENTITY FULL;

-- max_record_bytes: the largest record that the raw topics accept. Written by the engine, and by migrations until its first start.
-- refusal: why the WAL of this copy of the database does not continue the position in Kafka. A recovery clears it.
ALTER TABLE ${schema}.source ADD COLUMN max_record_bytes integer, ADD COLUMN refusal text;

COMMENT ON TABLE ${outbox} IS 'Events. Insert them in the business transaction; Tailrace publishes them to Kafka after the commit.';
COMMENT ON TABLE ${command} IS
    'Commands. Insert them in the business transaction; they run at run_at or later. Change them only through the functions.';

-- When release 0.1.0 partitioned the outbox, it left the table's comment on the partition.
DO $sql$
DECLARE
    leaf regclass;
BEGIN
    FOR leaf IN SELECT relid FROM pg_catalog.pg_partition_tree(${outbox_text})
            WHERE pg_catalog.obj_description(relid, 'pg_class') LIKE 'Events: INSERT in the transaction that %' LOOP
        EXECUTE pg_catalog.format('COMMENT ON TABLE %s IS NULL', leaf);
    END LOOP;
END
$sql$;
