package io.tailrace.benchmarks.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProfileCategoryTest {

    private static final String READER = "io.debezium.connector.postgresql.PostgresStreamingChangeEventSource.execute";

    @Test
    void innermostMatchingFrameDecides() {
        assertThat(ProfileCategory.of(List.of(
                        "java.util.HashMap.get",
                        "io.debezium.relational.TableSchema.valueFromColumnData",
                        "io.debezium.connector.postgresql.connection.pgoutput.PgOutputMessageDecoder.decodeInsert",
                        "org.postgresql.core.v3.CopyDualImpl.readFromCopy",
                        READER)))
                .isEqualTo(ProfileCategory.VALUES);
        assertThat(ProfileCategory.of(List.of("org.postgresql.core.PGStream.receive", READER)))
                .isEqualTo(ProfileCategory.DRIVER);
    }

    @Test
    void categoryThatIncludesCalleesTakesPrecedence() {
        assertThat(ProfileCategory.of(List.of(
                        "com.fasterxml.jackson.databind.ObjectMapper.writeValueAsString",
                        "io.debezium.data.Envelope.create",
                        "io.debezium.connector.postgresql.SourceInfo.sequence",
                        READER)))
                .isEqualTo(ProfileCategory.SOURCE_BLOCK);
    }

    @Test
    void unmatchedStackIsOther() {
        assertThat(ProfileCategory.of(List.of("java.lang.Thread.run"))).isEqualTo(ProfileCategory.OTHER);
        assertThat(ProfileCategory.of(List.of())).isEqualTo(ProfileCategory.OTHER);
        assertThat(ProfileCategory.of(List.of(READER))).isEqualTo(ProfileCategory.DEBEZIUM);
    }
}
