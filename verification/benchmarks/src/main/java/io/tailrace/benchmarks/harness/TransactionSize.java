package io.tailrace.benchmarks.harness;

import java.util.Locale;

/** The number of rows per transaction in a benchmark. */
public enum TransactionSize {
    /** Typical of a service. */
    ONE(1),
    /** Typical of a batch job. */
    HUNDRED(100);

    private final int rowsPerTransaction;

    TransactionSize(int rowsPerTransaction) {

        this.rowsPerTransaction = rowsPerTransaction;
    }

    /** The name in reports and on the command line. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public int rowsPerTransaction() {
        return rowsPerTransaction;
    }
}
