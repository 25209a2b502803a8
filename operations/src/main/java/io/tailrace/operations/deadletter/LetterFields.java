package io.tailrace.operations.deadletter;

import java.time.Instant;
import java.util.Optional;

/** What a {@link DeadLetterFilter} tests, whether it is parsed from the headers at each call or ahead of time. */
interface LetterFields {

    String rowId();

    String letterId();

    String source();

    String name();

    String reason();

    Optional<String> orderingKey();

    /** Returns the time of the last failure, or the record timestamp if that is unknown. */
    Instant lastFailure();

    /** Returns the {@link ErrorPattern#id}. */
    String errorId();

    /** Returns the row id, name, key, reason, error class and error summary, in lower case. */
    String searchText();
}
