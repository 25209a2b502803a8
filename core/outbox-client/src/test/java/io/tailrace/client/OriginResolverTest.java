package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class OriginResolverTest {

    @Test
    void rejectsLongValues() {
        assertThatThrownBy(() -> resolve(new Origin("t".repeat(65), null, null, null, null, null)))
                .hasMessage("tenant_id has 65 characters, at most 64 are allowed");
        assertThatThrownBy(() -> resolve(new Origin(null, null, null, null, null, "0".repeat(129))))
                .hasMessage("traceparent has 129 characters, at most 128 are allowed");
    }

    @Test
    void warnsOnceOfRolesThatFitNowhere() {
        List<String> log = new ArrayList<>();
        Logger logger = Logger.getLogger(OriginResolver.class.getName());
        logger.setFilter(line -> log.add(line.getMessage()));
        try {
            for (int count : List.of(100, 2000)) {
                var origins = new OriginResolver(() -> Origin.NONE.withUser("u", "role-name,".repeat(count)));
                assertThat(origins.fit(origins.current(), oneRow()).userRoles()).startsWith("role-name,".repeat(46));
                assertThat(origins.fit(origins.current(), oneRow()).userRoles()).hasSizeLessThanOrEqualTo(512);
            }
        } finally {
            logger.setFilter(null);
        }
        assertThat(log).singleElement().asString().contains("16 KiB").doesNotContain("role-name");
    }

    private static void resolve(Origin origin) {
        new OriginResolver(() -> origin).fit(origin, oneRow());
    }

    private static RowBatch oneRow() {
        var batch = new RowBatch();
        batch.add(RowName.command("a").name().orElseThrow(), OptionalInt.empty(), Content.EMPTY, RunAt.NOW, null);
        return batch;
    }
}
