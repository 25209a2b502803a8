package io.tailrace.proof;

/** Selects whose logic finds the WAL position after a restart: Tailrace's or Debezium's. */
public enum ResumeMode {
    /** Tailrace's unmodified engine. */
    TAILRACE,
    /**
     * The control run: Tailrace's row mapping with Debezium's stream, offsets and position search. Delivers at least
     * once.
     */
    STOCK
}
