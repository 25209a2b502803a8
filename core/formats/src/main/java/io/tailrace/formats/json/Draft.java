package io.tailrace.formats.json;

import java.util.Optional;

/** A version of JSON Schema, oldest first. */
enum Draft {
    V4("http://json-schema.org/draft-04/schema#"),
    V6("http://json-schema.org/draft-06/schema#"),
    V7("http://json-schema.org/draft-07/schema#"),
    V2019("https://json-schema.org/draft/2019-09/schema"),
    V2020("https://json-schema.org/draft/2020-12/schema");

    private final String address;

    Draft(String address) {
        this.address = address;
    }

    /** Parses the value of {@code $schema}, with either scheme and with or without {@code #}. */
    static Optional<Draft> of(String address) {
        String bare = bare(address);
        for (Draft draft : values()) {
            if (bare(draft.address).equals(bare)) {
                return Optional.of(draft);
            }
        }
        // Generators still write this address, which meant "the latest" until draft 7.
        return bare.equals("json-schema.org/schema") ? Optional.of(V7) : Optional.empty();
    }

    String address() {
        return address;
    }

    boolean isBefore(Draft other) {
        return compareTo(other) < 0;
    }

    String idKeyword() {
        return this == V4 ? "id" : "$id";
    }

    private static String bare(String address) {
        return address.replaceFirst("^https?://", "").replaceFirst("#$", "");
    }
}
