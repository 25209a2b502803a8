package io.tailrace.proof.load;

/** The mix of statements that writers run during the engine's crash test. */
public enum WorkloadKind {
    /** All kinds of statements, interleaved. */
    MIXED,
    /** One row in each transaction. */
    SINGLE,
    /** COPY, whose rows share an LSN. */
    COPY
}
