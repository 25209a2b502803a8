package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.StringReader;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;

/** Every JDBC object that leads back to a handler's connection is guarded too. */
@RealParts
class GuardedConnectionTest {

    @Test
    void noInterfaceLeadsToACommit(Stack stack) throws Exception {
        try (Connection real = ClaimDatabase.open(stack)) {
            GuardedConnection guard = new GuardedConnection(real);
            Connection connection = guard.handlerConnection();
            Statement statement = connection.createStatement();
            statement.execute("DECLARE c CURSOR FOR SELECT 1");
            ResultSet row = statement.executeQuery("SELECT ARRAY[1], 'c'::refcursor");
            row.next();
            List<ResultSet> results = List.of(
                    row,
                    row.unwrap(ResultSet.class),
                    row.getArray(1).getResultSet(),
                    ((Array) row.getObject(1)).getResultSet(),
                    (ResultSet) row.getObject(2),
                    connection.createArrayOf("text", new String[0]).getResultSet(),
                    connection.getMetaData().getSchemas());

            for (ResultSet result : results) {
                Statement owner = result.getStatement().unwrap(Statement.class);
                assertThat(owner.getConnection()).isSameAs(connection);
                assertThatThrownBy(() -> owner.execute("COMMIT")).hasMessageContaining("is refused");
            }
            for (Class<?> type : List.of(Connection.class, PGConnection.class, BaseConnection.class)) {
                assertThatThrownBy(((Connection) connection.unwrap(type))::commit)
                        .hasMessageContaining("is refused");
            }
            assertThat(row.getStatement()).isEqualTo(statement);
            guard.invalidate();
            assertThatThrownBy(row::next).hasMessageContaining("after its handler has returned");
        }
    }

    @Test
    void copyAndArrayParametersWork(Stack stack) throws Exception {
        try (Connection real = ClaimDatabase.open(stack)) {
            Connection connection = new GuardedConnection(real).handlerConnection();
            Sql.run(connection, "CREATE TABLE item (n int)");
            connection.unwrap(PGConnection.class).getCopyAPI().copyIn("COPY item FROM STDIN", new StringReader("7"));
            Array wanted = connection.createArrayOf("int4", new Integer[] {7});

            assertThat(Sql.isTrue(connection, "SELECT n = ANY (?) FROM item", wanted))
                    .isTrue();
            assertThat(wanted).hasToString("{\"7\"}");
        }
    }
}
