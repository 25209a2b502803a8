CREATE SCHEMA north CREATE TABLE invoice (id int PRIMARY KEY CHECK (id > 0));
CREATE SCHEMA south CREATE TABLE invoice (id int PRIMARY KEY CHECK (id > 0));

INSERT INTO tailrace.outbox (event_name) VALUES ('shop.opened');
