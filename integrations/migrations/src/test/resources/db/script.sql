INSERT INTO tailrace.outbox (event_name) VALUES ('shop.scripted');
