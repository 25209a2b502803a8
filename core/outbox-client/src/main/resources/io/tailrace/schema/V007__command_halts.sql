-- Whether a dead command stops its key (on-dead-letter: halt-key). Always false without an ordering key.
ALTER TABLE ${command} ADD COLUMN halts boolean NOT NULL DEFAULT false;
