package io.tailrace.system.surface;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.ReleasedSurface;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

/**
 * Checks that the released Java API, command line, configuration, SQL objects and stored names still exist. Each part's
 * tests cover its metrics, and the CLI tests cover the JSON output.
 */
@RealParts
class ReleasedSurfaceTest {

    @Test
    void java() throws Exception {
        ReleasedSurface.of("java").assertCompatible(JavaSurface.lines());
    }

    @Test
    void commandLine() throws Exception {
        ReleasedSurface.of("command-line").assertCompatible(CliSurface.lines());
    }

    @Test
    void configuration() throws Exception {
        ReleasedSurface released = ReleasedSurface.of("configuration");
        released.assertCompatible(ConfigurationSurface.lines(released.lines()));
    }

    @Test
    void sql(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, Ownership.of(new Namespace("app"), "shop"));
            ReleasedSurface.of("sql").assertCompatible(SqlSurface.lines(connection, TableNames.DEFAULT.schema()));
        }
    }

    @Test
    void headersTopicsAndReasons() throws Exception {
        ReleasedSurface.of("names").assertCompatible(StoredNames.lines());
    }
}
