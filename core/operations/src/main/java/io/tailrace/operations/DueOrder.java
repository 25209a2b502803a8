package io.tailrace.operations;

/** The order in which lost commands are sent to the router again, which gives those without a place their places. */
public final class DueOrder {

    /**
     * The sort keys over the command table as {@code r}: place, due time, {@code run_at} and {@code created_at}. A
     * command falls due at its {@code run_at}, but not before its transaction inserted the first command of its key.
     */
    public static final String SORT_KEYS = """
            coalesce(r.place, 9223372036854775807),
            date_part('epoch', CASE WHEN r.run_at < min(r.created_at) OVER (PARTITION BY r.xmin::text, r.ordering_key) - interval '1 s'
                THEN min(r.created_at) OVER (PARTITION BY r.xmin::text, r.ordering_key) ELSE greatest(r.run_at, r.created_at) END),
            date_part('epoch', r.run_at), date_part('epoch', r.created_at)""";

    private DueOrder() {}
}
