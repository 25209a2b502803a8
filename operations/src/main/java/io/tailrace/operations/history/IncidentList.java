package io.tailrace.operations.history;

import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.operations.TimeWindow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/** Joins the views that many reports give of the same incidents, and keeps a bounded number. Not thread-safe. */
final class IncidentList {

    /** Applies to each kind, so that a part that keeps restarting does not hide the failure that began it. */
    static final int MAX_OF_A_KIND = 200;

    /** @param scope the part that the incident concerns, or the source of a name's rows */
    private record Key(Incident.Cause cause, String scope) {

        static Key of(IncidentEntry entry) {
            Reporter reporter = entry.reporter();
            return new Key(
                    entry.incident().cause(),
                    entry.subject().equals(Subject.NONE) ? reporter.id().toString() : reporter.source());
        }
    }

    private final Map<Incident.Kind, List<IncidentEntry>> byKind = new EnumMap<>(Incident.Kind.class);
    private final TimeWindow window;
    private boolean isCut;

    IncidentList(TimeWindow window) {
        this.window = window;
    }

    void add(IncidentEntry added) {
        if (added.until().isBefore(window.since()) || !added.since().isBefore(window.until())) {
            return;
        }
        List<IncidentEntry> entries = byKind.computeIfAbsent(added.kind(), _ -> new ArrayList<>());
        IncidentEntry joined = added;
        for (Iterator<IncidentEntry> each = entries.iterator(); each.hasNext(); ) {
            IncidentEntry known = each.next();
            if (known.incident().continues(added.incident()) && Key.of(known).equals(Key.of(added))) {
                joined = new IncidentEntry(
                        known.reporter(),
                        known.incident().join(joined.incident()),
                        known.ongoing() || joined.ongoing());
                each.remove();
            }
        }
        entries.add(joined);
        if (entries.size() > MAX_OF_A_KIND) {
            entries.remove(0);
            isCut = true;
        }
    }

    boolean isCut() {
        return isCut;
    }

    List<IncidentEntry> newestFirst() {
        return byKind.values().stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(IncidentEntry::since)
                        .thenComparing(IncidentEntry::kind)
                        .thenComparing(IncidentEntry::text)
                        .reversed())
                .toList();
    }
}
