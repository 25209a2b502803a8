-- The applied files and their checksums. For a repeatable file, version is the revision of the build that applied it.
CREATE TABLE ${schema}.schema_version (
    version     integer NOT NULL,
    description text NOT NULL,
    applied_at  timestamptz NOT NULL DEFAULT clock_timestamp(),
    checksum    text NOT NULL,
    PRIMARY KEY (version, description)
);
