package io.tailrace.router.decode;

import java.util.function.Function;

/** The result of validating a record's headers: either {@link Decoded} or {@link Malformed}. */
public sealed interface Decoding permits Decoded, Malformed {

    default <T> T match(Function<Decoded, T> decoded, Function<Malformed, T> malformed) {
        return this instanceof Decoded valid ? decoded.apply(valid) : malformed.apply((Malformed) this);
    }
}
