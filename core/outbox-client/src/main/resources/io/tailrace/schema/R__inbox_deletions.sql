-- DELETE and TRUNCATE of the inbox. A file of its own, and so a transaction of its own: one that locked both the command table and the
-- inbox to create their triggers could deadlock with an application's.

-- An event is in Kafka, so deleting its inbox row does not cancel it. One that waited for a wake-up is dispatched, and starts over.
CREATE OR REPLACE FUNCTION ${schema}.on_delivery_deleted() RETURNS trigger
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF TG_OP = 'TRUNCATE' THEN
        PERFORM ${schema}.emit_event_due(d, d.turn + 1) FROM ${schema}.delivery d WHERE d.hold IS NOT NULL;
    ELSE
        PERFORM ${schema}.emit_event_due(OLD, OLD.turn + 1);
    END IF;
    RETURN NULL;
END
$sql$;

DO $sql$
DECLARE
    repair text;
BEGIN
    FOR repair IN SELECT statement FROM ${schema}.trigger_repairs() LOOP
        EXECUTE repair;
    END LOOP;
END
$sql$;
