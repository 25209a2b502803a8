package io.tailrace.system.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.tailrace.client.Command;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.payload.Jackson2Codec;
import io.tailrace.executor.payload.MapUpcaster;
import io.tailrace.executor.payload.Payloads;
import io.tailrace.jackson3.Jackson3Codec;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.json.JsonMapper;

@RealParts
class PayloadCodecTest {

    private static final String GOOD = "{\"card_id\": \"ff\", \"cents\": 7}";
    private static final String BAD = "{\"card_id\": \"s3cret\", \"cents\": 7}";
    private static final Charge CHARGE = new Charge(new CardId(255), 7);

    private final List<Charge> handled = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    record CardId(int number) {}

    record Charge(CardId cardId, long cents) {}

    public static final class Shop2 extends Jackson2Codec {
        public Shop2() {
            super(mapper2());
        }
    }

    public static final class Shop3 extends Jackson3Codec {
        public Shop3() {
            super(mapper3());
        }
    }

    public static final class DefaultCents implements MapUpcaster {
        @Override
        public String name() {
            return "charge";
        }

        @Override
        public int from() {
            return 1;
        }

        @Override
        public void edit(Map<String, @Nullable Object> payload) {
            payload.putIfAbsent("cents", 7);
        }
    }

    private record Throwing(Throwable thrown, List<String> path) implements PayloadCodec {
        @Override
        public <T> T read(byte[] json, Class<T> type) throws Exception {
            if (thrown instanceof Error error) {
                throw error;
            }
            throw (Exception) thrown;
        }

        @Override
        public Mismatch describe(Throwable failure) {
            if (path.isEmpty()) {
                throw new IllegalStateException(failure);
            }
            return new Mismatch(Problem.WRONG_VALUE, path, null, 0, 0);
        }
    }

    private static ObjectMapper mapper2() {
        var hex = new JsonDeserializer<CardId>() {
            @Override
            public CardId deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                return new CardId(Integer.parseInt(parser.readValueAs(String.class), 16));
            }
        };
        return new ObjectMapper()
                .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .registerModule(new SimpleModule().addDeserializer(CardId.class, hex));
    }

    private static JsonMapper mapper3() {
        var hex = new ValueDeserializer<CardId>() {
            @Override
            public CardId deserialize(
                    tools.jackson.core.JsonParser parser, tools.jackson.databind.DeserializationContext context) {
                return new CardId(Integer.parseInt(parser.readValueAs(String.class), 16));
            }
        };
        return JsonMapper.builder()
                .propertyNamingStrategy(tools.jackson.databind.PropertyNamingStrategies.SNAKE_CASE)
                .addModule(new tools.jackson.databind.module.SimpleModule().addDeserializer(CardId.class, hex))
                .build();
    }

    @Test
    void checksApplyToACopyOfTheMapperAndNotToAReader() throws Exception {
        ObjectMapper two = mapper2();
        JsonMapper three = mapper3();
        String fraction = GOOD.replace("7", "7.5");
        // Fills the mappers' caches, which the copies must not share.
        assertThat(two.readValue(fraction, Charge.class)).isEqualTo(three.readValue(fraction, Charge.class));
        for (PayloadCodec codec : List.of(new Jackson2Codec(two), new Jackson3Codec(three))) {
            assertUnreadable(codec, fraction, "a fraction does not fit long in field cents");
            assertUnreadable(codec, BAD, "in field card_id");
        }
        assertThat(read(new Jackson2Codec(two.reader()), fraction)).isEqualTo(CHARGE);
        assertThat(read(new Jackson3Codec(three.reader()), fraction)).isEqualTo(CHARGE);
    }

    @Test
    void hidesWhatACodecOrUpcasterThrows() {
        for (Throwable thrown : List.of(
                new IOException(BAD),
                new IllegalStateException(BAD),
                new PayloadUnreadable(BAD),
                new AssertionError(BAD),
                new StackOverflowError(BAD))) {
            assertUnreadable(
                    new Throwing(thrown, List.of("a\nb", "c".repeat(101))),
                    BAD,
                    "in field a?b." + "c".repeat(100) + "…");
            assertUnreadable(new Throwing(thrown, List.of()), BAD, "did not describe its failure");
        }
        Upcaster asserting =
                MapUpcaster.ofEvent("charge", 1, json -> assertThat(json).isEmpty());
        assertThatThrownBy(() -> Payloads.read(BAD.getBytes(UTF_8), List.of(asserting), new Shop2(), Charge.class))
                .isInstanceOf(PayloadUnreadable.class)
                .hasNoCause()
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void doesNotBlameThePayloadForOtherFailures() {
        for (Error error : List.of(new NoClassDefFoundError(), new OutOfMemoryError())) {
            assertThatThrownBy(() -> read(new Throwing(error, List.of()), GOOD)).isSameAs(error);
        }
        assertThatThrownBy(() -> read(new Throwing(new InterruptedException(), List.of()), GOOD))
                .isInstanceOf(IllegalStateException.class);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    @Tag("long")
    void testingKitUsesTheDeclaredCodec(Stack stack) throws Exception {
        try (Connection connection = migrated(stack)) {
            for (PayloadCodec codec : List.of(new Shop2(), new Shop3())) {
                TailraceTesting kit = TailraceTesting.on(connection, discover(codec.getClass()));
                kit.run(Command.of("charge").json(GOOD));
                assertThat(kit.scheduled().only().payloadAs(Charge.class, codec))
                        .isEqualTo(CHARGE);
                kit.run(Command.of("charge").json("{\"card_id\": \"ff\"}"));
                Run bad = kit.run(Command.of("charge").json(BAD));
                assertThat(bad.reason().orElseThrow().name()).isEqualTo("PAYLOAD_UNREADABLE");
                assertThat(bad.error().orElseThrow())
                        .contains("in field card_id")
                        .doesNotContain("s3cret");
                connection.rollback();
            }
        }
        assertThat(handled).hasSize(4).containsOnly(CHARGE);
    }

    @Test
    @Tag("long")
    void embeddedExecutorUsesJackson3(Stack stack) throws Exception {
        Properties properties = new Properties();
        properties.put("namespace", stack.namespace());
        properties.put("source.host", "127.0.0.1");
        properties.put("source.port", stack.postgres().port());
        properties.put("source.database", stack.database());
        properties.put("source.user", "postgres");
        properties.put("kafka.bootstrap-servers", stack.bootstrapServers());
        properties.put("router.state-directory", directory.resolve("state"));
        List.of("replication", "min-insync-replicas", "partitions").forEach(key -> properties.put("topics." + key, 1));
        Tailrace.Builder builder =
                Tailrace.builder(properties).parts(PartType.values()).handlers(discover(Shop3.class));
        try (Connection connection = migrated(stack);
                Tailrace tailrace = builder.start()) {
            tailrace.client()
                    .commands()
                    .schedule(connection, Command.of("charge").json(GOOD));
            tailrace.client()
                    .commands()
                    .schedule(connection, Command.of("charge").json(BAD));
            connection.commit();
            TailraceTesting rows = TailraceTesting.on(connection);
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> rows.scheduled().stream()
                            .noneMatch(row -> row.status().equals("PENDING")));
            assertThat(rows.scheduled().get(1).state().lastError().orElseThrow())
                    .contains("in field card_id")
                    .doesNotContain("s3cret");
        }
        assertThat(handled).containsOnly(CHARGE);
    }

    private Handlers discover(Class<?> codec) throws IOException {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve(PayloadCodec.class.getName()), codec.getName());
        Files.writeString(services.resolve(Upcaster.class.getName()), DefaultCents.class.getName());
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
            return Handlers.builder()
                    .addDiscovered(loader)
                    .add(CommandHandler.of("charge", Charge.class, (charge, _) -> {
                        handled.add(charge);
                        return Result.success();
                    }))
                    .build();
        }
    }

    private static Connection migrated(Stack stack) throws Exception {
        Connection connection = stack.connect();
        Schema.migrate(
                connection,
                TableNames.DEFAULT,
                Scope.ALL,
                Ownership.of(new Namespace(stack.namespace()), stack.database()));
        connection.setAutoCommit(false);
        return connection;
    }

    private static void assertUnreadable(PayloadCodec codec, String json, String problem) {
        assertThatThrownBy(() -> read(codec, json))
                .isInstanceOf(PayloadUnreadable.class)
                .hasNoCause()
                .hasMessageContaining(problem)
                .hasMessageNotContaining("s3cret");
    }

    private static Charge read(PayloadCodec codec, String json) throws PayloadUnreadable {
        return Payloads.read(json.getBytes(UTF_8), List.of(), codec, Charge.class);
    }
}
