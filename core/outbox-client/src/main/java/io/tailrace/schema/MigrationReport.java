package io.tailrace.schema;

import java.util.List;

/**
 * The changes and warnings of one schema migration.
 *
 * @param done one line per change, in order; empty if the schema was up to date
 * @param notes warnings for the operator that did not stop the migration
 */
public record MigrationReport(List<String> done, List<String> notes) {

    public MigrationReport {
        done = List.copyOf(done);
        notes = List.copyOf(notes);
    }

    public boolean changed() {
        return !done.isEmpty();
    }
}
