-- The operator.
GRANT USAGE ON SCHEMA ${schema} TO ${role};
GRANT SELECT ON ${schema}.source TO ${role};
GRANT SELECT, DELETE ON ${outbox} TO ${role};
GRANT SELECT, UPDATE, DELETE ON ${command} TO ${role};
GRANT SELECT, INSERT, UPDATE ON ${schema}.delivery, ${schema}.erased_event TO ${role};
GRANT SELECT, DELETE ON ${schema}.pause TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.inbound_position TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.inbound_start TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.inbound_record TO ${role};
GRANT SELECT, INSERT, DELETE ON ${schema}.subscription_start TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.run_log TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.corrected_payload TO ${role};
GRANT EXECUTE ON FUNCTION ${functions} TO ${role};
