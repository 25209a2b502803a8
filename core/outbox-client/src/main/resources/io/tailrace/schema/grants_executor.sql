-- What an executor needs beyond an application's grants. The functions are listed, because the schema may hold others.
GRANT SELECT, INSERT, UPDATE, DELETE ON ${outbox}, ${command}, ${schema}.delivery, ${schema}.inbound_position TO ${role};
GRANT SELECT, INSERT, UPDATE ON ${schema}.erased_event TO ${role};
GRANT SELECT ON ${schema}.pause TO ${role};
GRANT SELECT, DELETE ON ${schema}.dated_event TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.inbound_start TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.inbound_record TO ${role};
GRANT SELECT, INSERT, DELETE ON ${schema}.subscription_start TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.run_log TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.corrected_payload TO ${role};
GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.waiting_scrub TO ${role};
GRANT EXECUTE ON FUNCTION ${functions} TO ${role};
