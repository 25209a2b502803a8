package io.tailrace.schema;

import java.util.List;

/** The columns that the PostgreSQL publication includes, in table order. Other columns are not replicated. */
public final class CapturedColumns {

    public static final List<String> OUTBOX = List.of(
            "id",
            "event_name",
            "event_version",
            "ordering_key",
            "payload",
            "payload_binary",
            "content_type",
            "headers",
            "tenant_id",
            "user_id",
            "user_roles",
            "correlation_id",
            "causation_id",
            "traceparent");

    /** {@code run_at} is the only captured timestamp. */
    public static final List<String> COMMAND = List.of(
            "id",
            "command_name",
            "ordering_key",
            "payload",
            "payload_binary",
            "content_type",
            "headers",
            "run_at",
            "tenant_id",
            "user_id",
            "user_roles",
            "correlation_id",
            "causation_id",
            "traceparent");

    private CapturedColumns() {}
}
