package io.tailrace.router.decode;

import java.util.function.Function;

/** The result of validating a record's headers: either {@link DecodedRecord} or {@link MalformedRecord}. */
public sealed interface DecodeResult permits DecodedRecord, MalformedRecord {

    default <T> T match(Function<DecodedRecord, T> decoded, Function<MalformedRecord, T> malformed) {
        return this instanceof DecodedRecord valid ? decoded.apply(valid) : malformed.apply((MalformedRecord) this);
    }
}
