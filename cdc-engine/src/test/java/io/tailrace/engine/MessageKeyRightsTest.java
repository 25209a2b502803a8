package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.engine.source.MessageKeys;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import org.junit.jupiter.api.Test;

/** Tests how an engine's own role reads the key of WAL messages. */
@RealParts
class MessageKeyRightsTest {

    @Test
    void namesTheGrantThatReplacesTheOneToPublic(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String role = stack.namespace() + "_engine";
        SourceConfig owner = EngineFixture.config(
                        stack.namespace(), stack.database(), stack.postgres().port(), stack.bootstrapServers())
                .source();
        SourceConfig source = new SourceConfig(
                owner.host(), owner.port(), owner.database(), role, owner.password(), owner.sslMode(), owner.tables());
        MessageKeys keys = MessageKeys.in(new SourceConnections(source), source.tables());
        stack.execute("CREATE ROLE " + role + " LOGIN");
        try {
            stack.execute(
                    "GRANT USAGE ON SCHEMA tailrace TO " + role, "GRANT SELECT, UPDATE ON tailrace.source TO " + role);
            assertThat(keys.read().key()).isNotNull();

            stack.execute("REVOKE ALL ON ALL TABLES IN SCHEMA tailrace FROM PUBLIC");
            String grant = "GRANT SELECT ON \"tailrace\".\"message_signing\" TO ";
            assertThatThrownBy(keys::read).hasMessageContaining(grant);

            stack.execute(grant + role);
            assertThat(keys.read().key()).isNotNull();
        } finally {
            stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
        }
    }
}
