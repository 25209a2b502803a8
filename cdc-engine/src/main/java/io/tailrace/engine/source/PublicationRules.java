package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.source.Preflight.Gap;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.SourceFacts.Slot;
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

    List<Problem> problems(SourceFacts facts) {
        if (facts.publication().isEmpty()) {
            return List.of(missing(facts));
        }
        return PublicationCheck.findings(facts.publication().get(), tables, name).stream()
                .filter(finding -> finding.effect() != Effect.WASTE)
                .map(this::problem)
                .distinct()
                .toList();
    }

    /** The versions of the publication and of its captured tables, separated by spaces. */
    String version(Publication found) {
        return Stream.concat(Stream.of(found.version()), captured(found).map(Table::version))
                .collect(Collectors.joining(" "))
                .strip();
    }

    /**
     * Refuses a publication that was altered since a position. The catalogs show only the last change, so even a new owner may hide a gap.
     * A new entry is accepted if its transaction has recorded that the known entries still existed.
     */
    Optional<Problem> alteredSince(String version, Publication found) {
        List<String> known = List.of(version.split(" ", -1));
        List<String> entries = known.subList(1, known.size());
        boolean tablesKept = captured(found)
                .allMatch(table -> entries.contains(table.version())
                        || table.predecessors().containsAll(entries));
        if (version.isEmpty() || (known.get(0).equals(found.version()) && tablesKept)) {
            return Optional.empty();
        }
        return Optional.of(
                gap(
                        "was altered since the last position. If it lacked a table or INSERT meanwhile, rows were skipped."
                                + WayOut.AFTERWARDS
                                + "\n  If it never did, keep the slot and continue: tailrace engine recover --accept-gap --note WHY"));
    }

    private Stream<Table> captured(Publication found) {
        return found.tables().stream().filter(table -> table.isCaptured(tables));
    }

    private Problem problem(PublicationCheck.Finding finding) {
        String fix = ". Run: " + finding.difference().fix();
        return finding.effect() == Effect.SKIPS_ROWS
                ? gap(finding.problem() + ". Skipped rows are not captured even after that is corrected" + fix
                        + WayOut.AFTERWARDS)
                : Preflight.refusal("Publication " + name + " " + finding.problem() + fix);
    }

    private Problem missing(SourceFacts facts) {
        String create =
                "CREATE PUBLICATION %s FOR TABLE %s WITH (publish = 'insert', publish_via_partition_root = true)"
                        .formatted(TableNames.quoted(name), PublicationCheck.tableList(tables));
        return gap("is missing: rows committed since it was dropped were not captured. Run: " + create
                + WayOut.then(facts.slot().map(Slot::confirmedLsn).orElse(0L), facts.flushLsn()));
    }

    private Problem gap(String text) {
        return new Problem("Publication " + name + " " + text, false, Gap.PUBLICATION);
    }
}
