package io.tailrace.executor.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.BatchUpdateException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandlerErrorKindTest {

    @ParameterizedTest
    @CsvSource({
        "08000, CONNECTION_LOST",
        "08001, CONNECTION_LOST",
        "08003, CONNECTION_LOST",
        "08006, CONNECTION_LOST",
        "08P01, CONNECTION_LOST",
        "57P01, CONNECTION_LOST",
        "57P02, CONNECTION_LOST",
        "57P03, CONNECTION_LOST",
        "57P05, CONNECTION_LOST",
        "53300, CONNECTION_LOST",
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
        "57P04, FAILURE",
        "53400, FAILURE",
        "25006, FAILURE",
        "40002, FAILURE",
        "40003, FAILURE",
        "25P01, FAILURE",
        "25P02, FAILURE",
        "23505, FAILURE",
        "23503, FAILURE",
        "0A000, FAILURE",
        "22012, FAILURE",
        "42P01, FAILURE",
        "42501, FAILURE",
        "P0001, FAILURE",
        "XX000, FAILURE",
        "'', FAILURE",
        "0, FAILURE"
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
