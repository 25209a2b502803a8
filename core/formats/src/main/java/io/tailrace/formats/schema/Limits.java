package io.tailrace.formats.schema;

/** The bounds of schemas and payloads, which keep the time and memory of one check small. */
public final class Limits {

    /** Of one schema with the files that it refers to. */
    public static final int SCHEMA_BYTES = 1024 * 1024;

    /** Nested objects and arrays, in a schema or a payload. */
    public static final int DEPTH = 100;

    public static final int PAYLOAD_BYTES = 8 * 1024 * 1024;

    /** Values of all kinds in one payload. */
    public static final int VALUES = 500_000;

    /** Of one number, with the zeros that its exponent stands for. */
    public static final int DIGITS = 1_000;

    private Limits() {}
}
