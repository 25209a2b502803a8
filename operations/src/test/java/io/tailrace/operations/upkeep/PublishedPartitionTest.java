package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

@RealParts
class PublishedPartitionTest {

    @Test
    void purgesNewPartitionThatAnotherToolPublishes(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        String role = stack.namespace() + "_cleaner";
        stack.execute("CREATE ROLE " + role);
        try (Connection connection = stack.connect()) {
            Schema.partitionOutbox(
                    connection,
                    TableNames.DEFAULT,
                    Ownership.of(
                            tables.config.namespace(), tables.config.source().name()));
            stack.execute(
                    "CREATE TABLE tailrace.later PARTITION OF tailrace.outbox FOR VALUES FROM (MINVALUE) TO (MAXVALUE)");
            tables.insertEvent(1, "8 days");
            stack.execute(
                    "CREATE PUBLICATION other FOR ALL TABLES",
                    "GRANT USAGE ON SCHEMA tailrace TO " + role,
                    "GRANT SELECT, DELETE ON ALL TABLES IN SCHEMA tailrace TO " + role,
                    "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + role);
            EngineProgress.ReadHorizon read =
                    new EngineProgress.ReadHorizon(Long.parseLong(tables.query("SELECT pg_current_xact_id()::xid")));
            connection.createStatement().execute("SET ROLE " + role);

            assertThat(RowPurger.ofEvents(TableNames.DEFAULT)
                            .delete(connection, Duration.ofDays(7), read, Set.of(), new StopSignal()))
                    .isOne();
        } finally {
            stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
        }
    }
}
