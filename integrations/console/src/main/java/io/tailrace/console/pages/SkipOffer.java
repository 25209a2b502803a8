package io.tailrace.console.pages;

import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterCatalog;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.trace.WaitingKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides for which dead letters the console shows the Skip button, which lets a stopped ordering key continue. Skip is
 * offered throughout a channel whose stopped keys are not all known. Not thread-safe.
 */
final class SkipOffer {

    /** Limits the work for each request. */
    private static final int MAX_STOPPED_KEYS = 1_000;

    private final RowPages rows;
    private final List<SourceConfig> sources;
    private final Visit visit;
    private final LetterSelection selection;
    private final Map<String, Optional<Set<String>>> stoppingRows = new HashMap<>();

    SkipOffer(RowPages rows, List<SourceConfig> sources, Visit visit, LetterSelection selection) {
        this.rows = rows;
        this.sources = sources;
        this.visit = visit;
        this.selection = selection;
    }

    boolean covers(DeadLetter letter) {
        return stoppingRows(letter.channel())
                .map(ids -> ids.contains(letter.rowId()))
                .orElse(true);
    }

    boolean covers(Group group) {
        DeadLetter letter = group.latest();
        return stoppingGroups(letter.channel())
                .map(groups -> groups.stream()
                        .map(Group::latest)
                        .anyMatch(other -> other.name().equals(letter.name())
                                && other.reason().equals(letter.reason())
                                && other.errorId().equals(letter.errorId())))
                .orElse(true);
    }

    boolean coversSomeOf(String channel) {
        return stoppingGroups(channel).map(groups -> !groups.isEmpty()).orElse(true);
    }

    /** Returns the groups of those selected dead letters that stop a key; empty if they are not known. */
    private Optional<List<Group>> stoppingGroups(String channel) {
        return stoppingRows(channel)
                .map(ids -> selection.catalogs().stream()
                        .filter(all -> !ids.isEmpty() && isOf(all, channel))
                        .flatMap(all -> all.groups(selection.filter().withRows(ids)).stream())
                        .toList());
    }

    private static boolean isOf(DeadLetterCatalog catalog, String channel) {
        return !catalog.isEmpty() && catalog.getFirst().channel().equals(channel);
    }

    private Optional<Set<String>> stoppingRows(String channel) {
        return stoppingRows.computeIfAbsent(channel, this::read);
    }

    private Optional<Set<String>> read(String channel) {
        List<Snapshot<WaitingKey.Listing>> snapshots = channel.equals(Topics.EVENTS)
                ? List.of(rows.eventKeys())
                : sources.stream().map(source -> rows.tableKeys(source)).toList();
        Set<String> ids = new HashSet<>();
        for (Snapshot<WaitingKey.Listing> snapshot : snapshots) {
            Optional<WaitingKey.Listing> listing =
                    visit.tryRead(snapshot).filter(found -> found.gaps().isEmpty());
            if (listing.isEmpty()) {
                return Optional.empty();
            }
            listing.get().keys().stream()
                    .filter(key -> key.channel().equals(channel)
                            && key.head().progress().state() == RowState.STOPPED)
                    .limit(MAX_STOPPED_KEYS)
                    .forEach(key -> ids.add(key.head().id()));
        }
        return ids.size() < MAX_STOPPED_KEYS ? Optional.of(Set.copyOf(ids)) : Optional.empty();
    }
}
