package io.tailrace.schema;

import io.tailrace.contract.name.Namespace;
import java.util.Objects;

/**
 * The namespace, replication slot and publication that capture a database's tables. They are recorded once, because a
 * second engine on the same tables would publish every row twice.
 */
public record Ownership(String namespace, String slot, String publication) {

    public Ownership {
        Objects.requireNonNull(namespace, "namespace");
        Objects.requireNonNull(slot, "slot");
        Objects.requireNonNull(publication, "publication");
        if (!slot.matches("[a-z0-9_]{1,63}")) {
            throw new IllegalArgumentException("slot '" + slot + "' must be 1 to 63 characters of a-z, 0-9 and '_'");
        }
    }

    /**
     * Derives the default slot and publication names.
     *
     * @param source the source's configured name, by default its database name
     */
    public static Ownership of(Namespace namespace, String source) {
        return new Ownership(namespace.value(), namespace.slot(source), namespace.publication(source));
    }
}
