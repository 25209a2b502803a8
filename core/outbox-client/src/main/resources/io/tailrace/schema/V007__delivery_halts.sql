-- Whether a dead event stops its key (on-dead-letter: halt-key). Always false without an ordering key.
ALTER TABLE ${schema}.delivery ADD COLUMN halts boolean NOT NULL DEFAULT false;
