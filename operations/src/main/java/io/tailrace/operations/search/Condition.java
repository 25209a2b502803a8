package io.tailrace.operations.search;

import io.tailrace.operations.TypedText;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An SQL condition on the columns of {@link TableSearch}. Users' text is only ever among its values. */
record Condition(String sql, List<Object> values) {

    static final Condition ANY = of("true");
    static final Condition UNFINISHED = of("status IN ('PENDING', 'DEAD')");

    static Condition of(String sql, Object... values) {
        return new Condition(sql, List.of(values));
    }

    /** Compares a column with a key or tenant, with and without its outer blanks. */
    static Condition spelled(String column, String typed) {
        return new Condition(column + " = ANY (?::text[])", List.<Object>of((Object) TypedText.spellingsForSql(typed)));
    }

    /** PostgreSQL hashes a long list only if it is a constant, which a UUID can safely be. */
    static Condition oneOf(String column, Collection<UUID> ids) {
        return of(ids.stream().map(UUID::toString).collect(Collectors.joining(",", column + " = ANY ('{", "}')")));
    }

    Condition and(Condition other) {
        return join("AND", other);
    }

    Condition or(Condition other) {
        return join("OR", other);
    }

    private Condition join(String operator, Condition other) {
        return new Condition(
                "(%s) %s (%s)".formatted(sql, operator, other.sql),
                Stream.concat(values.stream(), other.values.stream()).toList());
    }
}
