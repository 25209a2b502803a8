package io.tailrace.router.decode;

/** The result of validating a record's headers: either {@link DecodedRecord} or {@link MalformedRecord}. */
public sealed interface DecodeResult permits DecodedRecord, MalformedRecord {}
