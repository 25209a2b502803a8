-- Time-ordered ids (RFC 9562, version 7). Applied before the tables, whose defaults call it.
-- Before PostgreSQL 18: 48 bits of milliseconds, 12 bits of their fraction, 62 random bits.
DO $sql$
BEGIN
    IF current_setting('server_version_num')::int >= 180000 THEN
        CREATE OR REPLACE FUNCTION ${schema}.new_id() RETURNS uuid LANGUAGE sql VOLATILE PARALLEL SAFE
            RETURN pg_catalog.uuidv7();
    ELSE
        CREATE OR REPLACE FUNCTION ${schema}.new_id() RETURNS uuid LANGUAGE plpgsql VOLATILE PARALLEL SAFE
            SET search_path = pg_catalog, pg_temp AS $v7$
        DECLARE
            micros bigint := (extract(epoch FROM clock_timestamp()) * 1000000)::bigint;
        BEGIN
            RETURN (lpad(to_hex(micros / 1000), 12, '0')
                || '7' || lpad(to_hex((micros % 1000) * 4096 / 1000), 3, '0')
                -- The second half of a version 4 id, which has the same variant bits.
                || right(replace(gen_random_uuid()::text, '-', ''), 16))::uuid;
        END
        $v7$;
    END IF;
END
$sql$;
