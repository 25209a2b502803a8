package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.time.Instant;
import java.util.Calendar;
import java.util.SimpleTimeZone;
import java.util.TimeZone;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that connections and capture do not depend on the JVM's time zone, locale and charset. */
@RealParts
class JvmDefaultsTest {

    @Test
    @SuppressWarnings("ThreeLetterTimeZoneID")
    void connectsWithZoneThatTheServerDoesNotKnow(Stack stack) throws Exception {
        SourceConfig source = EngineFixture.config(stack).source();

        assertThat(sessionTime(source, TimeZone.getTimeZone("IST"))).isEqualTo("2020-07-01 05:30:00+05:30");
        assertThat(sessionTime(source, TimeZone.getTimeZone("PST"))).isEqualTo("2020-06-30 17:00:00-07");
        assertThat(sessionTime(source, new SimpleTimeZone(-77 * 60_000, "Nowhere/Known")))
                .isEqualTo("2020-06-30 22:43:00-01:17");
    }

    @Test
    void refusesToTakeDaylightSavingTimeFromTheJvm(Stack stack) {
        SourceConfig source = EngineFixture.config(stack).source();
        SimpleTimeZone zone = new SimpleTimeZone(-77 * 60_000, "Nowhere/Known");
        zone.setStartRule(Calendar.APRIL, 1, 0);
        zone.setEndRule(Calendar.OCTOBER, 1, 0);

        assertThatThrownBy(() -> sessionTime(source, zone))
                .isInstanceOfSatisfying(
                        ConnectFailure.class,
                        failure -> assertThat(failure.needsOperator()).isTrue())
                .hasMessageContainingAll("Nowhere/Known", "-Duser.timezone");
    }

    @Test
    @Tag("long")
    void capturesWithUnusualZoneLocaleAndCharset(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (ChildJvm engine = ChildJvm.of(EngineProcess.class)
                .property("user.timezone", "IST")
                .property("user.language", "tr")
                .property("user.language.format", "fa")
                .property("file.encoding", "US-ASCII")
                .arguments(
                        stack.namespace(),
                        stack.database(),
                        Integer.toString(stack.postgres().port()),
                        stack.bootstrapServers(),
                        "100")
                .start()) {
            engine.awaitLine(EngineProcess.READY, EngineFixture.TIMEOUT);
            // In these years the zone's offset had seconds.
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name, payload, run_at) VALUES"
                            + " ('a.b', '\"İş\"', '2030-01-01Z'), ('a.b', '\"İş\"', '1800-01-01Z'), ('a.b', '\"İş\"', '0001-01-01Z BC')");

            assertThat(stack.reader().awaitCount(3, EngineFixture.TIMEOUT, stack.namespace() + ".raw.commands"))
                    .extracting(record ->
                            TopicReader.text(record.value()) + EngineFixture.header(record, "tailrace-not-before"))
                    .containsExactlyInAnyOrder(
                            "\"İş\"" + Instant.parse("2030-01-01T00:00:00Z").toEpochMilli(), "\"İş\"0", "\"İş\"0");
        }
    }

    private static String sessionTime(SourceConfig source, TimeZone zone) throws Exception {
        TimeZone before = TimeZone.getDefault();
        TimeZone.setDefault(zone);
        try (Connection connection = Sessions.of(source, SessionPurpose.WORKER).open()) {
            return EngineFixture.query(connection, "SELECT timestamptz '2020-07-01Z'::text");
        } finally {
            TimeZone.setDefault(before);
        }
    }
}
