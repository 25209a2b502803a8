package io.tailrace.operations.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@RealParts
class InboxEventLoaderTest {

    private static final String NAME = "sales.order-placed";

    private static final String INSERT = """
            INSERT INTO tailrace.outbox (id, event_name, event_version, ordering_key, payload, headers, tenant_id, user_id,
                user_roles, correlation_id, causation_id, traceparent, occurred_at)
            VALUES ('%s', 'sales.order-placed', 2, 'k', '{ "card": 1 }', '%s', 't', 'u', 'r', 'co', 'ca', 'tr',
                '2026-01-31 12:00:00.1239Z')""";

    @Test
    void prefersTheRawTopicAndTakesOnlyAWellFormedOutboxRowWithoutSecrets(Stack stack) throws SQLException {
        TailraceConfig config = TableFixture.on(stack).config;
        new DeadLetterFixture(config).writeRaw(TableFixture.id(1), "{\"card\": 0}", "t-0815");
        stack.execute(INSERT.formatted(TableFixture.id(1), "{}"));
        stack.execute(INSERT.formatted(TableFixture.id(2), "{\"colour\": \"blue\", \"size\": 3, \"shape\": null}"));
        stack.execute(INSERT.formatted(TableFixture.id(3), "{\"colour\": [3]}"));
        stack.execute(INSERT.formatted(TableFixture.id(4), "{}"));
        stack.execute(INSERT.formatted(TableFixture.id(4), "{}"));

        List<Optional<StoredEvent>> events = load(stack, config, 1, 2, 3, 4, 5);

        assertThat(events.get(0).map(StoredEvent::payload)).contains(Bytes.utf8("{\"card\": 0}"));
        StoredEvent rebuilt = events.get(1).orElseThrow();
        assertThat(rebuilt.payload()).isEqualTo(Bytes.utf8("{ \"card\": 1 }"));
        assertThat(rebuilt.headers().origin()).isEqualTo(new Origin("t", "u", "r", "co", "ca", "tr"));
        assertThat(rebuilt.headers().text("colour")).contains("blue");
        assertThat(rebuilt.headers().text("size")).contains("3");
        Map.of(
                        HeaderName.CE_SOURCE, config.ceSource(),
                        HeaderName.CE_TIME, "2026-01-31T12:00:00.123Z",
                        HeaderName.CE_PARTITIONKEY, "k",
                        HeaderName.CE_EVENTVERSION, "2",
                        HeaderName.CONTENT_TYPE, "application/json")
                .forEach((name, value) ->
                        assertThat(rebuilt.headers().text(name)).contains(value));
        assertThat(events.get(2)).as("malformed headers").isEmpty();
        assertThat(events.get(3)).as("a shared id").isEmpty();
        assertThat(events.get(4)).as("no row").isEmpty();

        RedactConfig secrets = new RedactConfig(Map.of(NAME, List.of("card")), Map.of(), RedactConfig.Scrub.NEVER);
        assertThat(load(stack, config.with(secrets), 1, 2))
                .map(Optional::isPresent)
                .containsExactly(true, false);
    }

    /** All rows name the same raw offset, as they can after the topic was recreated. */
    private static List<Optional<StoredEvent>> load(Stack stack, TailraceConfig config, Integer... ids)
            throws SQLException {
        List<InboxRow> rows = List.of(ids).stream()
                .map(n -> new InboxRow(UUID.fromString(TableFixture.id(n)), NAME, "k", 0, 0, new Place(0, 0), 1, false))
                .toList();
        try (InboxEventLoader loader = new InboxEventLoader(config);
                Connection connection = stack.connect()) {
            return loader.load(connection, rows);
        }
    }
}
