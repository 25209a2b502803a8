package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.BatchUpdateException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandlerErrorKindTest {

    @ParameterizedTest
    @CsvSource({
        "08000, LOST",
        "08001, LOST",
        "08003, LOST",
        "08006, LOST",
        "08P01, LOST",
        "57P01, LOST",
        "57P02, LOST",
        "57P03, LOST",
        "57P05, LOST",
        "53300, LOST",
        "40001, CONFLICT",
        "40P01, CONFLICT",
        "55P03, CONFLICT",
        "53000, OUTAGE",
        "53100, OUTAGE",
        "53200, OUTAGE",
        "58030, OUTAGE",
        "25P03, TIMEOUT",
        "25P04, TIMEOUT",
        "57014, TIMEOUT",
        // Codes adjacent to those above, and common handler errors.
        "57P04, ATTEMPT",
        "53400, ATTEMPT",
        "25006, ATTEMPT",
        "40002, ATTEMPT",
        "40003, ATTEMPT",
        "25P01, ATTEMPT",
        "25P02, ATTEMPT",
        "23505, ATTEMPT",
        "23503, ATTEMPT",
        "0A000, ATTEMPT",
        "22012, ATTEMPT",
        "42P01, ATTEMPT",
        "42501, ATTEMPT",
        "P0001, ATTEMPT",
        "XX000, ATTEMPT",
        "'', ATTEMPT",
        "0, ATTEMPT"
    })
    void classifiesSqlState(String sqlState, HandlerErrorKind expected) {
        assertThat(HandlerErrorKind.of(sqlState)).isEqualTo(expected);
        assertThat(HandlerErrorKind.of(new SQLException("it", sqlState))).isEqualTo(expected);
    }

    @Test
    void errorWithoutSqlStateUsesAttempt() {
        assertThat(HandlerErrorKind.of((String) null)).isEqualTo(HandlerErrorKind.FAILURE);
        assertThat(HandlerErrorKind.of(new SQLException("without a state"))).isEqualTo(HandlerErrorKind.FAILURE);
        assertThat(HandlerErrorKind.of(new IllegalStateException())).isEqualTo(HandlerErrorKind.FAILURE);
        assertThat(HandlerErrorKind.of(new StackOverflowError())).isEqualTo(HandlerErrorKind.FAILURE);
    }

    @Test
    void usesFirstRecognizedSqlStateInCauseChain() {
        SQLException conflict = new SQLException("deadlock", "40P01");
        BatchUpdateException batch = new BatchUpdateException("batch", "23505", 0, new int[0], conflict);
        assertThat(HandlerErrorKind.of(new RuntimeException(batch))).isEqualTo(HandlerErrorKind.CONFLICT);
    }

    @Test
    void terminatesOnCyclicCauseChain() {
        Exception first = new Exception("first");
        Exception second = new Exception("second", first);
        first.initCause(second);
        assertThat(HandlerErrorKind.of(second)).isEqualTo(HandlerErrorKind.FAILURE);
    }
}
