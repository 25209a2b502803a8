-- Shows that the schema is complete, because this file is applied last. The version is in the function's name, so that
-- a role without any grant finds it in the catalog, as SchemaCheck does. Nothing calls the function.
CREATE OR REPLACE FUNCTION ${schema}.schema_27() RETURNS integer LANGUAGE sql IMMUTABLE RETURN 27;
