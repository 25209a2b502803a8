package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.tailrace.formats.avro.Encoding.Tolerance;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.Schema;

/**
 * A union. Its JSON is the plain value, which chooses the branch. Where a value cannot, the wrapper of Avro's JSON
 * encoding names the branch, as in {@code {"shop.Rejected": {"by": "ann"}}}.
 */
final class UnionType implements AvroType {

    private static final int MAX_LISTED_BRANCHES = 6;

    private final List<AvroType> branches;
    private final String expectation;
    private final Map<String, Integer> wrappers;
    private final List<String> names;
    private final Set<String> lookalikes;

    /** The branches that may take a number as a text, or a time as a number, the preferred ones first. */
    private final List<Branch> scalars;

    private final boolean hasDouble;

    /** The branches that take each kind of value, the preferred ones first. */
    private final Map<JsonNodeType, List<Branch>> candidates = new EnumMap<>(JsonNodeType.class);

    private record Branch(int index, AvroType type, Preference preference) {}

    /** @param lookalikes the full names of the branches that are decoded with a wrapper */
    UnionType(Schema union, List<AvroType> branches, Set<String> lookalikes) {
        this.names = union.getTypes().stream().map(Schema::getFullName).toList();
        this.wrappers = wrappers(union);
        this.lookalikes = lookalikes;
        this.hasDouble = branches.contains(Scalar.DOUBLE);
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
        this.scalars = Stream.of(JsonNodeType.NUMBER, JsonNodeType.STRING)
                .flatMap(kind -> candidates.getOrDefault(kind, List.of()).stream())
                .distinct()
                .sorted(Comparator.comparing(Branch::preference))
                .toList();
    }

    /** Returns the branches' indexes by their full and their unique short names. An optional value has no wrapper. */
    static Map<String, Integer> wrappers(Schema union) {
        List<Schema> types = union.getTypes();
        Map<String, Integer> indexes = new HashMap<>();
        if (types.size() > (union.isNullable() ? 2 : 1)) {
            for (int i = 0; i < types.size(); i++) {
                indexes.merge(types.get(i).getName(), i, (_, _) -> -1);
            }
            indexes.values().removeIf(index -> index < 0);
            for (int i = 0; i < types.size(); i++) {
                indexes.put(types.get(i).getFullName(), i);
            }
        }
        return indexes;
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
        List<Branch> tolerant = value.isNumber() || value.isTextual() ? scalars : possible;
        boolean mayBeWrapper = value.isObject() && value.size() == 1 && out.tolerates(Tolerance.LOSSLESS);
        String name = mayBeWrapper ? value.fieldNames().next() : "";
        Integer wrapped = mayBeWrapper ? wrappers.get(name) : null;
        if (wrapped == null && possible.size() == 1 && tolerant.size() == 1) {
            // The usual case, an optional value. Its violations are the branch's own, with their full paths.
            writeBranch(possible.getFirst().index(), value, out);
            return;
        }
        // Each tolerance has its own round, so that "5" stays a string beside a long, and nothing is rounded
        // needlessly.
        if (choose(possible, value, Tolerance.STANDARD, out)
                || choose(tolerant, value, Tolerance.LOSSLESS, out)
                || choose(tolerant, value, Tolerance.ROUNDING, out)) {
            return;
        }
        if (wrapped == null) {
            out.expected(possible.size() == 1 ? possible.getFirst().type().expectation() : expectation);
        } else {
            out.walk().enter(name);
            writeBranch(wrapped, value.path(name), out);
            out.walk().leave();
        }
    }

    @Override
    public void read(Decoding in) throws IOException {
        int index = in.readIndex(branches.size());
        String wrapper = names.get(index);
        // The decoded type names the record of a whole payload, as it names a Protobuf message.
        if (!lookalikes.contains(wrapper) || (in.isAtRoot() && branches.get(index) instanceof RecordType)) {
            // The union is no value of its own in the JSON, so it does not count as one.
            branches.get(index).read(in);
            return;
        }
        in.startObject();
        in.json().writeFieldName(wrapper);
        in.read(branches.get(index));
        in.json().writeEndObject();
    }

    private void writeBranch(int index, JsonNode value, Encoding out) {
        out.writeLong(index);
        out.write(branches.get(index), value);
    }

    /** Returns whether any branch fits. If two fit equally well, it records a violation. */
    private boolean choose(List<Branch> possible, JsonNode value, Tolerance level, Encoding out) {
        if (!out.tolerates(level)) {
            return false;
        }
        Branch chosen = null;
        for (Branch branch : possible) {
            if (chosen != null && branch.preference() != chosen.preference()) {
                break;
            }
            int start = out.size();
            out.writeLong(branch.index());
            boolean losesMore = level == Tolerance.ROUNDING && hasDouble && branch.preference() == Preference.FLOAT;
            if (losesMore || !out.tryWrite(branch.type(), value, level)) {
                out.truncate(start);
            } else if (chosen == null) {
                chosen = branch;
            } else {
                askForWrapper(chosen, branch, out);
                return true;
            }
        }
        if (chosen != null && value.isObject() && level != Tolerance.ROUNDING && out.hasRoundingSetting()) {
            refuseRoundedRival(chosen, possible, value, out);
        }
        return chosen != null;
    }

    /** Records differ in meaning, so the number of a value's digits must not choose between them. */
    private void refuseRoundedRival(Branch chosen, List<Branch> possible, JsonNode value, Encoding out) {
        int end = out.size();
        for (Branch rival : possible) {
            boolean fitsRounded = rival.index() != chosen.index()
                    && rival.preference() == chosen.preference()
                    && out.tryWrite(rival.type(), value, Tolerance.ROUNDING)
                    && !out.tryWrite(rival.type(), value, Tolerance.LOSSLESS);
            out.truncate(end);
            if (fitsRounded) {
                askForWrapper(chosen, rival, out);
                return;
            }
        }
    }

    private void askForWrapper(Branch one, Branch other, Encoding out) {
        out.expected("a value that fits only one of %s and %s, or a wrapper such as {\"%s\": ...}"
                .formatted(one.type().expectation(), other.type().expectation(), names.get(other.index())));
    }
}
