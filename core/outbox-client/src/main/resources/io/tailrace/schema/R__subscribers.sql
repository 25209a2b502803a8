-- Lets a subscriber of PostgreSQL's logical replication follow the captured tables. Locks no table that is in use.
--
-- A subscriber finds the row of an UPDATE or DELETE by its own primary key or identity index. Without one it compares all columns,
-- fails because json has no equality, and then applies nothing more to any table. The original outbox cannot have a key, because
-- events may be equal. So the copy gives itself one, when a row of subscriber_signal arrives or that table is first copied.
-- "tailrace db migrate" drops the key once the subscription is gone.

-- Runs on the publisher before each UPDATE or DELETE of a table with REPLICA IDENTITY FULL; see set_replica_identity. The signal
-- precedes the change in the same transaction, so it also reaches a subscriber that began as a physical copy, or has a new partition.
-- A sequential scan would make serializable transactions conflict. The penalty for that of pg_publication would start the JIT compiler.
CREATE OR REPLACE FUNCTION ${schema}.signal_subscribers() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $sql$
DECLARE
    signal tid;
BEGIN
    -- Most databases have no such publication, and this test is cheaper than the next.
    IF NOT EXISTS (SELECT FROM pg_publication WHERE pubupdate OR pubdelete) THEN
        RETURN NULL;
    END IF;
    IF EXISTS (SELECT FROM pg_publication p WHERE (p.pubupdate OR p.pubdelete) AND (p.puballtables
            OR EXISTS (SELECT FROM pg_publication_namespace n WHERE n.pnpubid = p.oid AND n.pnnspid = quote_ident(${schema_text})::regnamespace)
            OR EXISTS (SELECT FROM pg_publication_rel r
                WHERE r.prpubid = p.oid AND r.prrelid = format('%I.subscriber_signal', ${schema_text})::regclass))) THEN
        INSERT INTO ${schema}.subscriber_signal DEFAULT VALUES RETURNING ctid INTO signal;
        DELETE FROM ${schema}.subscriber_signal WHERE ctid = signal;
    END IF;
    RETURN NULL;
END
$sql$;

-- Twins are events with the same id and occurred_at. A subscriber keeps them a microsecond apart. Returns the nearest free time after
-- the given one, or before it late in a second, so that no twin crosses the bound of a partition. Returns null for an infinite time.
-- The plan may be made while the first copy has only begun, so it must not depend on the table's size.
CREATE OR REPLACE FUNCTION ${schema}.free_twin_time(event uuid, stated timestamptz) RETURNS timestamptz
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $sql$
DECLARE
    step interval := CASE WHEN extract(microseconds FROM stated) % 1000000 < 500000 THEN '1 microsecond' ELSE '-1 microsecond' END;
    candidate timestamptz := stated + step;
BEGIN
    IF NOT isfinite(stated) THEN
        RETURN NULL;
    END IF;
    WHILE EXISTS (SELECT FROM ${outbox} o WHERE o.id = event AND o.occurred_at = candidate) LOOP
        candidate := candidate + step;
    END LOOP;
    RETURN candidate;
END
$sql$;

-- Only a subscriber has these triggers. The publisher names each twin by the stated time, so the last twin takes the place of a
-- deleted one. A twin with an infinite time is left out.
CREATE OR REPLACE FUNCTION ${schema}.keep_twins_apart() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $sql$
DECLARE
    free timestamptz;
    last timestamptz;
BEGIN
    IF TG_OP = 'DELETE' THEN
        free := ${schema}.free_twin_time(OLD.id, OLD.occurred_at);
        last := free + CASE WHEN free > OLD.occurred_at THEN interval '-1 microsecond' ELSE interval '1 microsecond' END;
        IF last <> OLD.occurred_at THEN
            UPDATE ${outbox} o SET occurred_at = OLD.occurred_at WHERE o.id = OLD.id AND o.occurred_at = last;
        END IF;
        RETURN NULL;
    END IF;
    IF (NEW.id, NEW.occurred_at) IS DISTINCT FROM (OLD.id, OLD.occurred_at)
            AND EXISTS (SELECT FROM ${outbox} o WHERE o.id = NEW.id AND o.occurred_at = NEW.occurred_at) THEN
        NEW.occurred_at := ${schema}.free_twin_time(NEW.id, NEW.occurred_at);
        IF NEW.occurred_at IS NULL THEN
            RETURN NULL;
        END IF;
    END IF;
    RETURN NEW;
END
$sql$;

-- Gives a primary key to each captured table or partition that a subscription fills and that has no key. Returns those tables.
-- A failure is only a warning, because the subscriber may not need the key, and the next signal tries again.
-- Locks: each changed table, exclusively. It waits for the first copy of that table, whose catch-up needs the key.
CREATE OR REPLACE FUNCTION ${schema}.key_subscribed_tables() RETURNS SETOF text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET max_parallel_maintenance_workers = 0
    SET max_parallel_workers_per_gather = 0 AS $sql$
DECLARE
    keyless regclass;
    twin record;
BEGIN
    -- pg_partition_tree would lock the partitions, and two workers that then wait for an exclusive lock would deadlock.
    FOR keyless IN
        WITH RECURSIVE member (relid, lineage) AS (
            SELECT root, ARRAY[root] FROM unnest(ARRAY[${outbox_text}::regclass, ${command_text}::regclass]::oid[]) root
            UNION ALL
            SELECT i.inhrelid, m.lineage || i.inhrelid FROM member m JOIN pg_inherits i ON i.inhparent = m.relid)
        SELECT c.oid FROM member m JOIN pg_class c ON c.oid = m.relid
        WHERE c.relkind = 'r' AND EXISTS (SELECT FROM pg_subscription_rel s WHERE s.srrelid = ANY (m.lineage))
            AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND (i.indisprimary OR i.indisreplident))
        ORDER BY c.oid
    LOOP
        BEGIN
            EXECUTE format('LOCK TABLE ONLY %s', keyless);
            CONTINUE WHEN EXISTS (SELECT FROM pg_index i WHERE i.indrelid = keyless AND i.indisprimary);
            IF keyless = ${command_text}::regclass THEN
                EXECUTE format('ALTER TABLE %s ADD CONSTRAINT tailrace_subscriber_%s PRIMARY KEY (id)', keyless, keyless::oid);
            ELSE
                FOR twin IN EXECUTE format('SELECT * FROM (SELECT ctid AS address, id, occurred_at, row_number() OVER '
                        '(PARTITION BY id, occurred_at ORDER BY ctid) AS n FROM ONLY %s) numbered WHERE n > 1', keyless) LOOP
                    EXECUTE format(CASE WHEN isfinite(twin.occurred_at) THEN 'UPDATE ONLY %s SET occurred_at = $2 WHERE ctid = $1'
                        ELSE 'DELETE FROM ONLY %s WHERE ctid = $1' END, keyless)
                        USING twin.address, ${schema}.free_twin_time(twin.id, twin.occurred_at);
                END LOOP;
                -- The first trigger also serves applications that write to a former subscriber before its key is dropped.
                EXECUTE format('ALTER TABLE %1$s ADD CONSTRAINT tailrace_subscriber_%2$s PRIMARY KEY (id, occurred_at); '
                    'CREATE OR REPLACE TRIGGER zz_tailrace_twin BEFORE INSERT OR UPDATE ON %1$s '
                    'FOR EACH ROW EXECUTE FUNCTION %3$I.keep_twins_apart(); '
                    'CREATE OR REPLACE TRIGGER tailrace_twin AFTER DELETE ON %1$s FOR EACH ROW EXECUTE FUNCTION %3$I.keep_twins_apart(); '
                    'ALTER TABLE %1$s ENABLE ALWAYS TRIGGER zz_tailrace_twin, ENABLE REPLICA TRIGGER tailrace_twin',
                    keyless, keyless::oid, ${schema_text});
            END IF;
            RETURN NEXT keyless::text;
        EXCEPTION WHEN OTHERS THEN
            RAISE WARNING 'could not add a primary key to %, which its subscription needs for updates and deletes: %', keyless, SQLERRM
                USING HINT = format('Remove the cause, and run SELECT %I.key_subscribed_tables().', ${schema_text});
        END;
    END LOOP;
END
$sql$;

CREATE OR REPLACE FUNCTION ${schema}.on_subscriber_signal() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    PERFORM ${schema}.key_subscribed_tables();
    RETURN NULL;
END
$sql$;

-- The first copy of a table fires statement triggers, even without rows. Later changes fire only row triggers.
DO $sql$
BEGIN
    IF (SELECT count(*) FROM pg_catalog.pg_trigger WHERE tgrelid = pg_catalog.format('%I.subscriber_signal', ${schema_text})::regclass
            AND tgname IN ('first_copy', 'signal') AND tgenabled = 'R') < 2 THEN
        CREATE OR REPLACE TRIGGER first_copy AFTER INSERT ON ${schema}.subscriber_signal
            FOR EACH STATEMENT EXECUTE FUNCTION ${schema}.on_subscriber_signal();
        CREATE OR REPLACE TRIGGER signal AFTER INSERT ON ${schema}.subscriber_signal
            FOR EACH ROW EXECUTE FUNCTION ${schema}.on_subscriber_signal();
        ALTER TABLE ${schema}.subscriber_signal ENABLE REPLICA TRIGGER first_copy, ENABLE REPLICA TRIGGER signal;
    END IF;
END
$sql$;
