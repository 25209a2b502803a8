package io.tailrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.record.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * A contract whose author may have meant another type of its file. Thread-safe.
 *
 * @param secretPaths also those of the other candidates, so that a payload of their shape shows no secret
 * @param doubt the candidates and the fix; empty if the type is an envelope around the other candidates
 * @param isConfusable whether a candidate may be the type of another event, and its payloads could fit this type
 */
public record AssumedType(Compiled assumed, List<String> secretPaths, Optional<String> doubt, boolean isConfusable)
        implements Compiled {

    @Override
    public Checked check(JsonNode tree, Bytes json) {
        return assumed.check(tree, json);
    }

    @Override
    public Checked checkRounding(JsonNode tree, Bytes json) {
        return assumed.checkRounding(tree, json);
    }

    @Override
    public List<String> warnings() {
        return assumed.warnings();
    }

    @Override
    public Decoded decode(Bytes body) {
        return assumed.decode(body);
    }

    @Override
    public Decoded decodeWithDeclaredNames(Bytes body) {
        return assumed.decodeWithDeclaredNames(body);
    }

    @Override
    public String recordName() {
        return assumed.recordName();
    }

    @Override
    public String fingerprint() {
        return assumed.fingerprint();
    }

    @Override
    public Source source() {
        return assumed.source();
    }

    @Override
    public String withoutUnusedTypes(String text) {
        return doubt.isPresent() ? text : assumed.withoutUnusedTypes(text);
    }
}
