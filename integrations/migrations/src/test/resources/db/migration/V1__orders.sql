CREATE TABLE orders (id bigint);
INSERT INTO ${outbox_schema}.outbox (event_name) VALUES ('shop.migrated');
