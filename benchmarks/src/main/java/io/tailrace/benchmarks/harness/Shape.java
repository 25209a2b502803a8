package io.tailrace.benchmarks.harness;

import java.util.Locale;

/** How rows are spread over transactions. */
public enum Shape {
    /** One row in each: what a service writes. */
    ONE(1),
    /** A hundred in each: what a batch writes. */
    HUNDRED(100);

    private final int rowsPerTransaction;

    Shape(int rowsPerTransaction) {

        this.rowsPerTransaction = rowsPerTransaction;
    }

    /** As in reports and on the command line. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Rows of a transaction. */
    public int rowsPerTransaction() {
        return rowsPerTransaction;
    }
}
