-- Commands that are leased to external handlers.
CREATE INDEX ON ${command} (ordering_key) WHERE claim_token IS NOT NULL AND status = 'PENDING';
