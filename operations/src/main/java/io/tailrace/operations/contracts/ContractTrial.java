package io.tailrace.operations.contracts;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.operations.contracts.ContractReport.Failure;
import io.tailrace.operations.contracts.ContractReport.Tried;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives raw events the router's verdict, and groups the violations. Its memory does not grow with the number of events.
 * Not thread-safe.
 */
public final class ContractTrial {
    static final int MAX_FAILURES = 1_000;

    private static final int ROW_IDS = 3;
    private static final Pattern INDEX = Pattern.compile("\\[\\d+]");

    private record Kind(String event, int version, String path, String expected) {}

    private static final class Group {
        final List<String> rowIds = new ArrayList<>();
        long rows;
    }

    private static final class Tally {
        final Map<Kind, Group> groups = new HashMap<>();
        int rowVersion;
        long rows;
        long violating;
        boolean hasMoreFailures;
    }

    private final ContractSelection selection;
    private final BiPredicate<RowName, Integer> isEncoded;
    private final Map<Contract, Tally> tallies = new HashMap<>();

    /** The contracts that were given as the only file of their name. They may be new versions, which have no rows. */
    private final Map<String, Contract> proposals = new HashMap<>();

    /** The rows that lack a contract although they need one. */
    private final Tally uncovered = new Tally();

    private int groupCount;
    private long omitted;
    private @Nullable Instant oldest;

    /** @param isEncoded whether the events of a name and version go to an encoded topic, and so need a contract */
    public ContractTrial(ContractSelection selection, BiPredicate<RowName, Integer> isEncoded) {
        this.selection = selection;
        this.isEncoded = isEncoded;
        selection.contracts().all().forEach(contract -> tallies.put(contract, new Tally()));
        selection.contracts().all().stream()
                .collect(Collectors.groupingBy(Contract::name))
                .forEach((name, versions) -> {
                    if (versions.size() == 1 && !selection.wholeNames().contains(name)) {
                        proposals.put(name, versions.getFirst());
                    }
                });
    }

    /** Takes a record of the raw topic. It leaves out those that the router does not check. */
    void add(Headers headers, @Nullable Bytes payload, Instant time) {
        RowName name = headers.text(HeaderName.CE_TYPE)
                .flatMap(text -> RowName.event(text).name())
                .orElse(null);
        if (name == null
                || headers.kind().filter(RecordKind.EVENT::equals).isEmpty()
                || Received.of(headers).isPresent()) {
            return;
        }
        oldest = oldest == null || time.isBefore(oldest) ? time : oldest;
        OptionalInt version = name.version(headers.intValue(HeaderName.CE_EVENTVERSION));
        if (headers.has(PayloadForm.OMITTED)) {
            omitted += selection.contracts().covers(name) ? 1 : 0;
        } else if (version.isPresent() && !headers.has(HeaderName.REASON)) {
            check(name, version.getAsInt(), headers, payload);
        }
    }

    private void check(RowName name, int version, Headers headers, @Nullable Bytes payload) {
        Contracts contracts = selection.contracts();
        String contentType = headers.textOrNull(HeaderName.CONTENT_TYPE);
        String id = headers.text(HeaderName.CE_ID).orElse("");
        Contract contract = contracts.find(name, version).orElseGet(() -> proposals.get(name.unversioned()));
        Tally tally = tallies.get(contract);
        if (contract != null && tally != null) {
            // Only the rows of the highest version up to the contract's own count, and they may come in any order.
            if (version <= contract.version() && version >= tally.rowVersion) {
                restartFor(version, tally);
                count(tally, name, contract.version(), contracts.check(contract, contentType, payload), id);
            }
        } else if (selection.wholeNames().contains(name.unversioned())) {
            contracts
                    .check(name, version, contentType, payload)
                    .ifPresent(checked -> count(uncovered, name, version, checked, id));
        } else if (payload != null && isEncoded.test(name, version)) {
            // A tombstone needs no schema.
            count(
                    uncovered,
                    name,
                    version,
                    Checked.violates(Violation.ROOT, "a contract, because its topic is encoded"),
                    id);
        }
    }

    private void restartFor(int rowVersion, Tally tally) {
        if (rowVersion > tally.rowVersion) {
            groupCount -= tally.groups.size();
            tally.groups.clear();
            tally.rowVersion = rowVersion;
            tally.rows = 0;
            tally.violating = 0;
            tally.hasMoreFailures = false;
        }
    }

    private void count(Tally tally, RowName name, int version, Checked checked, String rowId) {
        tally.rows++;
        if (!checked.isViolated()) {
            return;
        }
        tally.violating++;
        List<Kind> kinds = checked.violations().stream()
                .map(each -> new Kind(
                        name.unversioned(), version, INDEX.matcher(each.path()).replaceAll("[*]"), each.expected()))
                .distinct()
                .toList();
        for (Kind kind : kinds) {
            Group group = tally.groups.get(kind);
            if (group == null) {
                if (groupCount == MAX_FAILURES) {
                    tally.hasMoreFailures = true;
                    continue;
                }
                groupCount++;
                group = new Group();
                tally.groups.put(kind, group);
            }
            if (group.rows++ < ROW_IDS) {
                group.rowIds.add(rowId);
            }
        }
    }

    ContractReport report(boolean isComplete) {
        List<Tally> all = new ArrayList<>(tallies.values());
        all.add(uncovered);
        List<Tried> tried = new ArrayList<>();
        tallies.forEach((contract, tally) -> tried.add(new Tried(
                contract, tally.rows == 0 ? contract.version() : tally.rowVersion, tally.rows, tally.violating)));
        tried.sort(Comparator.comparing((Tried each) -> each.contract().name())
                .thenComparingInt(each -> each.contract().version()));
        List<Failure> failures = new ArrayList<>();
        all.forEach(tally -> tally.groups.forEach((kind, group) -> failures.add(new Failure(
                kind.event(), kind.version(), kind.path(), kind.expected(), group.rows, List.copyOf(group.rowIds)))));
        failures.sort(Comparator.comparingLong(Failure::rows)
                .reversed()
                .thenComparing(Failure::event)
                .thenComparingInt(Failure::version)
                .thenComparing(Failure::path)
                .thenComparing(Failure::expected));
        return new ContractReport(
                tried,
                failures,
                all.stream().mapToLong(tally -> tally.rows).sum(),
                all.stream().mapToLong(tally -> tally.violating).sum(),
                all.stream().anyMatch(tally -> tally.hasMoreFailures),
                omitted,
                Optional.ofNullable(oldest),
                isComplete);
    }
}
