package io.tailrace.engine.preflight;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.preflight.PreflightCheck.GapKind;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.schema.Publication;
import io.tailrace.schema.Publication.Table;
import io.tailrace.schema.PublicationCheck;
import io.tailrace.schema.PublicationCheck.Effect;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether the PostgreSQL publication skips rows, or may have skipped some since the last position. The server
 * reports neither. Does no I/O.
 */
record PublicationRules(String name, TableNames tables) {

    List<Problem> problems(SourceState facts) {
        if (facts.publication().isEmpty()) {
            return List.of(missing(facts));
        }
        return PublicationCheck.findings(facts.publication().get(), tables, name).stream()
                .filter(finding -> finding.effect() != Effect.WASTE)
                .map(this::toProblem)
                .distinct()
                .toList();
    }

    /** The versions of the publication and of its captured tables, separated by spaces. */
    String version(Publication publication) {
        return Stream.concat(
                        Stream.of(publication.version()),
                        capturedTables(publication).map(Table::version))
                .collect(Collectors.joining(" "))
                .strip();
    }

    /**
     * Refuses a publication that was altered since a position. The catalogs show only the last change, so even a new owner may hide a gap.
     * A new entry is accepted if its transaction has recorded that the known entries still existed.
     */
    Optional<Problem> alteredSince(String version, Publication publication) {
        List<String> known = List.of(version.split(" ", -1));
        List<String> entries = known.subList(1, known.size());
        boolean tablesKept = capturedTables(publication)
                .allMatch(table -> entries.contains(table.version())
                        || table.predecessors().containsAll(entries));
        if (version.isEmpty() || (known.getFirst().equals(publication.version()) && tablesKept)) {
            return Optional.empty();
        }
        return Optional.of(
                gap(
                        "was altered since the last position. If it lacked a table or INSERT meanwhile, rows were skipped."
                                + RecoveryAdvice.AFTER_REPAIR
                                + "\n  If it never did, keep the slot and continue: tailrace engine recover --accept-gap --why WHY"));
    }

    private Stream<Table> capturedTables(Publication publication) {
        return publication.tables().stream().filter(table -> table.isCaptured(tables));
    }

    private Problem toProblem(PublicationCheck.Finding finding) {
        String fix = ". Run: " + finding.difference().fix();
        return finding.effect() == Effect.SKIPS_ROWS
                ? gap(finding.problem() + ". Skipped rows are not captured even after that is corrected" + fix
                        + RecoveryAdvice.AFTER_REPAIR)
                : PreflightCheck.refusal("Publication " + name + " " + finding.problem() + fix);
    }

    private Problem missing(SourceState facts) {
        String create =
                "CREATE PUBLICATION %s FOR TABLE %s WITH (publish = 'insert', publish_via_partition_root = true)"
                        .formatted(TableNames.quoted(name), PublicationCheck.tableList(tables));
        return gap("is missing: rows committed since it was dropped were not captured. Run: " + create
                + RecoveryAdvice.forGapAfterRepair(
                        facts.slot().map(Slot::confirmedLsn).orElse(0L), facts.flushLsn()));
    }

    private Problem gap(String text) {
        return new Problem("Publication " + name + " " + text, false, GapKind.PUBLICATION);
    }
}
