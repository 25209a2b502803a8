CREATE TABLE orders (id bigint);
INSERT INTO ${home}.outbox (event_name) VALUES ('shop.migrated');
