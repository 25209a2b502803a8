package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A union. Its JSON is the plain value, without the wrapper of Avro's JSON encoding, so the value chooses the branch. */
final class UnionType implements AvroType {

    private static final int MAX_LISTED_BRANCHES = 6;

    private final List<AvroType> branches;
    private final String expectation;

    /** The branches that take each kind of value, the preferred ones first. */
    private final Map<JsonNodeType, List<Branch>> candidates = new EnumMap<>(JsonNodeType.class);

    private record Branch(int index, AvroType type, Preference preference) {}

    UnionType(List<AvroType> branches) {
        this.branches = List.copyOf(branches);
        this.expectation = branches.isEmpty() || branches.size() > MAX_LISTED_BRANCHES
                ? "one of the union's " + branches.size() + " types"
                : branches.stream().map(AvroType::expectation).collect(Collectors.joining(" or "));
        for (JsonNodeType kind : JsonNodeType.values()) {
            candidates.put(
                    kind,
                    IntStream.range(0, branches.size())
                            .mapToObj(i -> new Branch(
                                    i, branches.get(i), branches.get(i).preference(kind)))
                            .filter(branch -> branch.preference() != Preference.NEVER)
                            .sorted(Comparator.comparing(Branch::preference))
                            .toList());
        }
    }

    @Override
    public String expectation() {
        return expectation;
    }

    /** Avro allows no union directly in another. */
    @Override
    public Preference preference(JsonNodeType kind) {
        return Preference.NEVER;
    }

    @Override
    public void write(JsonNode value, Encoding out) {
        List<Branch> possible = candidates.getOrDefault(value.getNodeType(), List.of());
        if (possible.size() == 1) {
            // The usual case, an optional value. Its violations are the branch's own, with their full paths.
            out.writeLong(possible.get(0).index());
            out.write(possible.get(0).type(), value);
        } else {
            choose(possible, value, out);
        }
    }

    @Override
    public void read(Decoding in) throws IOException {
        // The union is no value of its own in the JSON, so it does not count as one.
        branches.get(in.readIndex(branches.size())).read(in);
    }

    private void choose(List<Branch> possible, JsonNode value, Encoding out) {
        Branch chosen = null;
        for (Branch branch : possible) {
            if (chosen != null && branch.preference() != chosen.preference()) {
                return;
            }
            int start = out.size();
            out.writeLong(branch.index());
            if (!out.tryWrite(branch.type(), value)) {
                out.truncate(start);
            } else if (chosen == null) {
                chosen = branch;
            } else {
                out.expected("a value that fits only one of " + chosen.type().expectation() + " and "
                        + branch.type().expectation());
                return;
            }
        }
        if (chosen == null) {
            out.expected(expectation);
        }
    }
}
