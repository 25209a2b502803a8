package io.tailrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * A contract with its compiled schema. Every {@link Contract} that this module returns is one. Thread-safe.
 *
 * @param rounds the value of {@code contracts.rounding}
 */
public record LoadedContract(String name, int version, String file, Format format, Compiled compiled, boolean rounds)
        implements Contract {

    public LoadedContract(String name, int version, String file, Format format, Compiled compiled) {
        this(name, version, file, format, compiled, false);
    }

    @Override
    public Contract rounding() {
        return new LoadedContract(name, version, file, format, compiled, true);
    }

    @Override
    public List<String> warnings() {
        return compiled.warnings();
    }

    @Override
    public Optional<String> doubt() {
        return compiled instanceof AssumedType assumed ? assumed.doubt() : Optional.empty();
    }

    @Override
    public String recordName() {
        return compiled.recordName().isEmpty() ? name : compiled.recordName();
    }

    @Override
    public String fingerprint() {
        return compiled.fingerprint();
    }

    @Override
    public String sourceHash() {
        return Fingerprints.of(compiled.recordName() + "\0"
                + String.join("\0", compiled.source().texts()));
    }

    @Override
    public boolean hasTags() {
        return compiled.source().texts().stream()
                .anyMatch(text ->
                        UnappliedRules.hasTags(text) && UnappliedRules.hasTags(compiled.withoutUnusedTypes(text)));
    }

    @Override
    public String contentType() {
        return format.contentType();
    }

    @Override
    public List<String> secretPaths() {
        return compiled.secretPaths();
    }

    @Override
    public Checked check(Bytes json) {
        try {
            JsonNode tree = StrictJson.parse(json);
            return rounds ? compiled.checkRounding(tree, json) : compiled.check(tree, json);
        } catch (StrictJson.MalformedException e) {
            return Checked.violates(List.of(e.violation()));
        } catch (RuntimeException | StackOverflowError e) {
            // One row must not stop a router. A library's message may quote the payload, so only the class is named.
            return Checked.violates(
                    Violation.ROOT,
                    "a payload that can be checked; the check ended with "
                            + e.getClass().getSimpleName());
        }
    }

    @Override
    public String toString() {
        return file;
    }
}
