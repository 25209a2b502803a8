-- Time-ordered ids (RFC 9562, version 7). Applied before the tables, whose defaults call it.
-- Before PostgreSQL 18: 48 bits of milliseconds, 12 bits of their fraction, 62 random bits.
DO $sql$
BEGIN
    IF current_setting('server_version_num')::int >= 180000 THEN
        CREATE OR REPLACE FUNCTION ${schema}.new_id() RETURNS uuid LANGUAGE sql VOLATILE PARALLEL SAFE
            RETURN pg_catalog.uuidv7();
    ELSE
        -- One expression, which PostgreSQL inlines. The end of a version 4 id has the same variant bits.
        CREATE OR REPLACE FUNCTION ${schema}.new_id() RETURNS uuid LANGUAGE sql VOLATILE PARALLEL SAFE
            RETURN (pg_catalog.overlay(pg_catalog.lpad(pg_catalog.to_hex(
                    (pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) * 4096000::float8)::bigint), 15, '0'), '7', 13, 0)
                || pg_catalog.right(pg_catalog.gen_random_uuid()::text, 18))::uuid;
    END IF;
END
$sql$;
