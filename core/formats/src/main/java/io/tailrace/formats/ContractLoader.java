package io.tailrace.formats;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.AssumedType;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.LoadedContract;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Compiles the contracts among a directory's files, and reports all their problems at once. Used for one load. */
final class ContractLoader {

    /** Every process keeps all contracts in memory, and compiles them at its start. */
    private static final int MAX_CONTRACTS = 1_000;

    private final List<Format> formats;
    private final Map<String, String> texts = new HashMap<>();
    private final Set<String> problems = new LinkedHashSet<>();

    ContractLoader(List<Format> formats) {
        this.formats = formats;
    }

    Contracts load(Map<String, Bytes> files) throws InvalidContractException {
        Map<FileName, Bytes> visible = new LinkedHashMap<>();
        new TreeMap<>(files).forEach((path, bytes) -> visible.put(FileName.of(path, formats), bytes));
        visible.keySet().removeIf(FileName::isHidden);
        read(visible);

        Map<String, FileName> byEvent = findContracts(visible.keySet());
        if (byEvent.size() > MAX_CONTRACTS) {
            throw new InvalidContractException(
                    "the directory has %d contracts, at most %d are allowed; remove the versions that are no longer published"
                            .formatted(byEvent.size(), MAX_CONTRACTS));
        }
        List<Contract> contracts = new ArrayList<>();
        for (Format format : formats) {
            contracts.addAll(compileAll(format, byEvent.values(), visible.keySet()));
        }
        contracts.forEach(contract -> refuseConfusion(contract, contracts));
        if (contracts.isEmpty() && problems.isEmpty()) {
            problems.add("the directory has no contract; add a file named <event>.v<version> with the ending"
                    + " .schema.json, .avsc or .proto, such as sales.order-placed.v1.avsc");
        }
        if (!problems.isEmpty()) {
            throw new InvalidContractException(List.copyOf(problems));
        }
        return new Contracts(contracts);
    }

    /** Other doubts only warn, so that an installation keeps starting. This one can publish an event as another. */
    private void refuseConfusion(Contract contract, List<Contract> all) {
        if (((LoadedContract) contract).compiled() instanceof AssumedType type
                && type.isConfusable()
                && all.stream()
                        .anyMatch(other -> !other.name().equals(contract.name())
                                && other.recordName().equals(contract.recordName()))) {
            problems.add(contract.file() + ": " + contract.doubt().orElseThrow());
        }
    }

    /** A plain JSON file may be sample data of any size, so it need only be readable if a schema mentions it. */
    private void read(Map<FileName, Bytes> files) {
        Map<FileName, List<String>> unreadable = new LinkedHashMap<>();
        files.forEach((name, bytes) -> {
            try {
                if (formats.stream().anyMatch(name::serves)) {
                    texts.put(name.path(), FileText.of(name.path(), bytes));
                }
            } catch (InvalidContractException e) {
                unreadable.put(name, e.problems());
            }
        });
        unreadable.forEach((name, found) -> {
            if (name.format() != null || isMentioned(name)) {
                problems.addAll(found);
            }
        });
    }

    private Map<String, FileName> findContracts(Collection<FileName> names) {
        Map<String, FileName> byEvent = new LinkedHashMap<>();
        for (FileName name : names) {
            FileName other = name.event()
                    .map(event -> byEvent.putIfAbsent(event.text(), name))
                    .orElse(null);
            if (other != null) {
                problems.add("%s: %s is a contract for the same event and version; remove one of them"
                        .formatted(name.path(), other.path()));
            }
        }
        for (FileName name : names) {
            if (name.event().isEmpty()) {
                name.nearMiss(byEvent.keySet())
                        .filter(_ -> !isMentioned(name))
                        .ifPresent(problem -> problems.add(name.path() + ": " + problem));
            }
        }
        return byEvent;
    }

    private boolean isMentioned(FileName name) {
        Map<String, String> others = new HashMap<>(texts);
        others.remove(name.path());
        return name.isMentionedIn(others.values());
    }

    private List<Contract> compileAll(Format format, Collection<FileName> contracts, Collection<FileName> all) {
        Map<String, String> served = new TreeMap<>();
        all.stream()
                .filter(name -> name.serves(format) && texts.containsKey(name.path()))
                .forEach(name -> served.put(name.path(), texts.getOrDefault(name.path(), "")));
        Map<String, String> files = Collections.unmodifiableMap(served);
        List<RowName> events =
                contracts.stream().flatMap(name -> name.event().stream()).toList();
        Format.ContractCompiler compiler = format.forDirectory(files, events);
        List<Contract> compiled = new ArrayList<>();
        for (FileName name : contracts) {
            String file = name.path();
            try {
                if (format.equals(name.format()) && files.containsKey(file)) {
                    compiled.add(compile(format, file, name.event().orElseThrow(), files, compiler));
                }
            } catch (InvalidContractException e) {
                e.problems()
                        .forEach(problem -> problems.add(problem.startsWith(file) ? problem : file + ": " + problem));
            } catch (StackOverflowError _) {
                problems.add(file + ": the schema is nested too deeply; flatten it");
            } catch (RuntimeException e) {
                problems.add(
                        file + ": the schema cannot be read: " + e.toString().replaceAll("\\s+", " "));
            }
        }
        return compiled;
    }

    private static Contract compile(
            Format format, String file, RowName event, Map<String, String> files, Format.ContractCompiler compiler)
            throws InvalidContractException {
        if (files.getOrDefault(file, "").isBlank()) {
            throw new InvalidContractException("the file is empty; write the event's schema into it");
        }
        Compiled compiled = compiler.compile(file, event.unversioned());
        if (size(compiled.source(), new HashSet<>()) > Limits.SCHEMA_BYTES) {
            throw new InvalidContractException(FileText.tooLarge("the schema with the files that it refers to"));
        }
        return new LoadedContract(event.unversioned(), event.suffixVersion().orElseThrow(), file, format, compiled);
    }

    private static long size(Compiled.Source source, Set<String> counted) {
        if (!counted.add(source.name())) {
            return 0;
        }
        long size = source.text().length();
        for (Compiled.Source reference : source.references()) {
            size += size(reference, counted);
        }
        return size;
    }
}
