package io.tailrace.operations.erase;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.operations.TypedText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * Selects the rows to erase by tenant, by ordering key, or by both. These values are compared exactly.
 *
 * @param names narrows the selection to the commands and events that match one of these; empty for all
 */
public record ErasureTarget(Optional<String> tenant, Optional<String> key, List<NamePattern> names) {

    public ErasureTarget {
        names = List.copyOf(names);
        if ((tenant.isEmpty() && key.isEmpty())
                || Stream.concat(tenant.stream(), key.stream()).anyMatch(String::isEmpty)) {
            throw new IllegalArgumentException("an erasure needs a tenant or a key, and neither may be empty");
        }
    }

    public ErasureTarget(Optional<String> tenant, Optional<String> key) {
        this(tenant, key, List.of());
    }

    /** Returns why the target is probably mistyped, given that no row matches it. */
    List<String> objections() {
        return Stream.concat(
                        names.stream().map(name -> TypedText.objectionToName(name.text())),
                        Stream.of(TypedText.objection(Optional.empty(), key, tenant)))
                .flatMap(Optional::stream)
                .toList();
    }

    boolean matches(Headers headers) {
        String name = headers.text(HeaderName.CE_TYPE).orElse("");
        return (tenant.isEmpty() || tenant.equals(headers.text(HeaderName.CE_TENANTID)))
                && (key.isEmpty() || key.equals(headers.text(HeaderName.CE_PARTITIONKEY)))
                && (names.isEmpty() || names.stream().anyMatch(pattern -> pattern.matches(name)));
    }

    /** Returns an SQL condition that is never NULL. Its parameters must be the statement's first. */
    String condition(String nameColumn) {
        StringJoiner condition = new StringJoiner(" AND ", "((", ") IS TRUE)");
        tenant.ifPresent(_ -> condition.add("tenant_id = ?"));
        key.ifPresent(_ -> condition.add("ordering_key = ?"));
        if (!names.isEmpty()) {
            condition.add(nameColumn + " LIKE ANY (?::text[])");
        }
        return condition.toString();
    }

    /** Returns the parameters of {@link #condition}, and then the others. */
    Object[] parameters(Object... others) {
        List<Object> all = new ArrayList<>();
        tenant.ifPresent(all::add);
        key.ifPresent(all::add);
        if (!names.isEmpty()) {
            all.add(names.stream().map(NamePattern::like).toArray(String[]::new));
        }
        all.addAll(List.of(others));
        return all.toArray();
    }
}
