package io.tailrace.engine.preflight;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.preflight.PreflightCheck.GapKind;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.schema.Publication;
import java.util.List;
import java.util.Optional;

/** Checks that the captured tables have their names and columns, and that their rows reach the WAL. Does no I/O. */
record TableRules(TableNames names, List<CapturedTable> tables) {

    /**
     * Present if a table is gone while the publication has one of another name. A publication follows its tables, so
     * this skips no rows.
     */
    Optional<Problem> renamed(Optional<Publication> publication) {
        List<String> missing = tables.stream()
                .filter(table -> table.oid() == CapturedTable.MISSING)
                .map(table -> names.qualified(table.name()))
                .toList();
        List<String> others = publication.map(Publication::tables).orElse(List.of()).stream()
                .filter(table -> !table.isCaptured(names))
                .map(table -> TableNames.quoted(table.schema()) + "." + TableNames.quoted(table.name()))
                .toList();
        if (missing.isEmpty() || others.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(PreflightCheck.refusal(
                ("There is no table %s, and the publication has %s instead: a table or its schema was renamed or moved."
                                + " Undo that with ALTER TABLE or ALTER SCHEMA; no row is lost. If source.tables is wrong, correct it."
                                + " If the table was dropped instead, drop the others from the publication and check again")
                        .formatted(String.join(" or ", missing), String.join(" and ", others))));
    }

    /** Neither the stream nor a recovery can read the rows of such a table. */
    List<Problem> wrongColumns() {
        return tables.stream()
                .filter(table -> table.oid() != CapturedTable.MISSING)
                .flatMap(table -> table.mismatch(table.types()).stream()
                        .map(mismatch -> PreflightCheck.refusal(
                                ("The rows of %s cannot be captured: %s. Give the column its name and type back, or add it"
                                                + " again if it was dropped. To see what is expected, run: tailrace db check")
                                        .formatted(names.qualified(table.name()), mismatch))))
                .toList();
    }

    List<Problem> unloggedPartitions() {
        return tables.stream()
                .flatMap(table -> table.unloggedPartitions().stream())
                .map(partition -> new Problem(
                        ("Partition %1$s is unlogged or foreign, so its rows do not reach the WAL and are skipped."
                                                + " Run: ALTER TABLE %1$s SET LOGGED, or detach it if it is foreign")
                                        .formatted(partition)
                                + RecoveryAdvice.AFTER_REPAIR,
                        false,
                        GapKind.PUBLICATION))
                .toList();
    }
}
