-- The engine. It reads the last three tables only for "engine recover".
GRANT USAGE ON SCHEMA ${schema} TO ${role};
GRANT SELECT, UPDATE ON ${schema}.source, ${schema}.unmarked_scrubs TO ${role};
GRANT SELECT ON ${schema}.message_signing TO ${role};
GRANT SELECT ON ${outbox}, ${command}, ${schema}.delivery TO ${role};
