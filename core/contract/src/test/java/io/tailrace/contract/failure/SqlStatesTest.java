package io.tailrace.contract.failure;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlStatesTest {

    @ParameterizedTest
    @CsvSource({
        "08006, TRANSIENT",
        "08P01, TRANSIENT",
        "25006, TRANSIENT",
        "53100, TRANSIENT",
        "53200, TRANSIENT",
        "53300, TRANSIENT",
        "57P01, TRANSIENT",
        "57P03, TRANSIENT",
        "58030, TRANSIENT",
        "40001, CONFLICT",
        "40P01, CONFLICT",
        "55P03, CONFLICT",
        "25P03, TIMEOUT",
        "57014, TIMEOUT",
        "28P01, OPERATOR",
        "28000, OPERATOR",
        "3D000, OPERATOR",
        "42501, OPERATOR",
        "XX001, OPERATOR",
        "53400, ROW",
        "22003, ROW",
        "23505, ROW",
        "42P01, ROW",
        "P0001, ROW",
    })
    void classifiesSqlState(String sqlState, FailureKind kind) {
        assertThat(SqlStates.kindOf(sqlState)).contains(kind);
    }

    @Test
    void returnsEmptyWithoutSqlState() {
        assertThat(SqlStates.kindOf(null)).isEmpty();
        assertThat(SqlStates.kindOf("")).isEmpty();
    }
}
