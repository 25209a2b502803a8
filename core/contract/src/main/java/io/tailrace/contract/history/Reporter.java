package io.tailrace.contract.history;

import java.util.List;
import java.util.UUID;

/**
 * One part, from its start to its end.
 *
 * @param id differs after each restart
 * @param source empty for a router
 * @param host the machine or container
 * @param protocol says which messages the part understands
 */
public record Reporter(UUID id, String part, String source, String host, int protocol) {

    /** The protocol of this release. Raise it when a verb or part must know that all others understand a change. */
    public static final int PROTOCOL = 1;

    /** The protocol of release 0.8 and earlier ones, which announce none. */
    public static final int UNANNOUNCED = 0;

    public static final String ENGINE = "engine";
    public static final String ROUTER = "router";
    public static final String EXECUTOR = "executor";

    /** In pipeline order. */
    public static final List<String> PARTS = List.of(ENGINE, ROUTER, EXECUTOR);

    /** The parts that count rows and failures by name. */
    public static final List<String> COUNTING_PARTS = List.of(ROUTER, EXECUTOR);

    /** Creates a part of this release. */
    public Reporter(UUID id, String part, String source, String host) {
        this(id, part, source, host, PROTOCOL);
    }
}
