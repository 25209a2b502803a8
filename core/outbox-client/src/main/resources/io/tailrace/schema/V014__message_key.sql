-- The key that signs WAL messages, and the time up to which committed messages need no signature.
-- An installation that is already in use keeps accepting unsigned messages, because its applications may write them by hand.
CREATE TABLE ${schema}.message_key (
    only_row       boolean PRIMARY KEY DEFAULT true CHECK (only_row),
    key            bytea NOT NULL DEFAULT uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid()),
    unsigned_until timestamptz NOT NULL
);

INSERT INTO ${schema}.message_key (unsigned_until)
    SELECT CASE WHEN EXISTS (SELECT FROM ${schema}.source) THEN 'infinity' ELSE '-infinity' END::timestamptz;

COMMENT ON TABLE ${schema}.message_key IS 'The key that signs WAL messages. A role that can read it can publish events.';
