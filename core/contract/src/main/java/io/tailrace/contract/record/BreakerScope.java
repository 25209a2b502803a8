package io.tailrace.contract.record;

import io.tailrace.contract.name.NamePattern;
import org.jspecify.annotations.Nullable;

/**
 * The rows that one circuit breaker covers, or one pause by an operator.
 *
 * @param name for an operator's pause, also a {@link NamePattern}
 * @param tenant null for all rows of the name
 */
public record BreakerScope(String name, @Nullable String tenant) {

    /** No valid name contains it. The SQL function {@code resume_name} knows it too. */
    private static final char SEPARATOR = '@';

    /** Reads the name of a pause. */
    public static BreakerScope parse(String text) {
        int at = text.indexOf(SEPARATOR);
        return at < 0 ? new BreakerScope(text, null) : new BreakerScope(text.substring(0, at), text.substring(at + 1));
    }

    /** Whether the scope includes the rows of this name and tenant. */
    public boolean covers(String rowName, @Nullable String rowTenant) {
        return (tenant == null || text().equals(new BreakerScope(name, rowTenant).text()))
                && new NamePattern(name).matches(rowName);
    }

    /** Returns an SQL condition like {@link #covers}, for SQL expressions of the pause's name and the row's columns. */
    public static String sqlCovers(String pause, String rowName, String rowTenant) {
        String name = "split_part(%s, '%s', 1)".formatted(pause, SEPARATOR);
        return "(%1$s IN (%2$s, %2$s || '%3$s' || %4$s) AND %5$s)"
                .formatted(pause, name, SEPARATOR, rowTenant, NamePattern.sqlMatches(name, rowName));
    }

    /** Returns the name of the pause. A record's header may hold a tenant that PostgreSQL would refuse. */
    public String text() {
        if (tenant == null) {
            return name;
        }
        StringBuilder text = new StringBuilder(name).append(SEPARATOR);
        tenant.replace('\0', ' ').codePoints().limit(Origin.MAX_ID).forEach(text::appendCodePoint);
        return text.toString();
    }
}
