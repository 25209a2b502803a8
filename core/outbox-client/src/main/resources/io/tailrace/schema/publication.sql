-- Publishes only INSERT and only the captured columns, which saves decoding and traffic. Partitions use the name of their root.
CREATE PUBLICATION ${publication} FOR TABLE
    ${outbox} (${outbox_columns}),
    ${command} (${command_columns})
    WITH (publish = 'insert', publish_via_partition_root = true);
