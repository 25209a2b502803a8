package io.tailrace.system.operations;

import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.trace.Tracing;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.webhook.WebhookHandler;
import io.tailrace.opentelemetry.OpenTelemetryTracing;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows a trace through the client, the three parts and a webhook. */
@RealParts
class TracingTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String PARENT = "00f067aa0ba902b7";

    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final Tracing tracing = OpenTelemetryTracing.of(OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                    .build())
            .build());
    private final TailraceClient client =
            TailraceClient.builder().tracing(tracing).build();

    @Test
    void writeStoresItsSpanAndRespectsTheRowsHeaders(Stack stack) throws Exception {
        TestPipeline.migrated(stack, settings -> settings).close();
        Event event = Event.of("sales.placed").standingAlone();
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement()) {
            inRequest(() -> client.outbox()
                    .publishAll(
                            connection,
                            List.of(
                                    event.key("1"),
                                    event.key("2").header("tracestate", "own=1"),
                                    event.key("3").header("full", "x".repeat(16_380)))));

            SpanData send = spans("send sales.placed", 1).get(0);
            assertThat(attributes(send)).containsEntry("messaging.batch.message_count", 3L);
            try (ResultSet row = statement.executeQuery(
                    "SELECT traceparent, array_agg(headers ->> 'tracestate' ORDER BY ordering_key) FROM tailrace.outbox GROUP BY 1")) {
                row.next();
                assertThat(row.getString(1)).isEqualTo(traceparent(send.getSpanId()));
                assertThat(row.getString(2)).isEqualTo("{vendor=1,own=1,NULL}");
            }
        }
    }

    @Test
    void failedWriteNamesOnlyTheErrorsClass(Stack stack) throws Exception {
        TestPipeline.migrated(stack, settings -> settings).close();
        try (Connection connection = stack.connect()) {
            assertThatThrownBy(() -> client.commands()
                            .schedule(
                                    connection,
                                    Command.of("ship").json("{t0ps3cret}").standingAlone()))
                    .hasMessageContaining("t0ps3cret");
        }
        assertThat(spans("send ship", 1).toString())
                .contains("PSQLException", "ERROR")
                .doesNotContain("t0ps3cret");
        assertThat(Span.current().getSpanContext().isValid()).isFalse();
    }

    @Test
    void handlerAndWebhookForwardBothHeadersWithTracingOff(Stack stack) throws Exception {
        try (Receiver receiver = new Receiver();
                TestPipeline pipeline = TestPipeline.migrated(stack, receiver::asWebhook);
                Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            Handlers handlers = Handlers.builder()
                    .add(CommandHandler.of("ship", Integer.class, (_, command) -> {
                        command.commands().schedule(command.connection(), Command.of("notify"));
                        return Result.success();
                    }))
                    .build();
            TailraceTesting testing = TailraceTesting.builder(connection)
                    .handlers(WebhookHandler.addTo(
                            handlers, pipeline.config().executor().webhooks(), new Endpoints(), Clock.systemUTC()))
                    .origin(() -> new Origin(null, null, null, null, null, traceparent(PARENT)))
                    .build();
            testing.run(Command.of("ship").json("1").header("tracestate", "vendor=1"));
            testing.drain();
            assertThat(receiver.contexts).containsExactly(traceparent(PARENT) + " vendor=1");
        }
    }

    @Test
    @Tag("long")
    void retriesReplayAndWebhookStayInTheTraceOfAWalMessage(Stack stack) throws Exception {
        Handlers handlers = Handlers.builder()
                .tracing(tracing)
                .add(EventHandler.of("billing", "sales.*", String.class, (payload, event) -> {
                    if (!event.isReplay()) {
                        throw new IllegalStateException("cannot use " + payload);
                    }
                    event.commands().schedule(event.connection(), Command.of("notify"));
                    return Result.success();
                }))
                .build();
        try (Receiver receiver = new Receiver();
                TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> receiver.asWebhook(settings)
                                .with("outbox.mode", "message")
                                .route("sales.*")
                                .subscription("billing", "sales.*"));
                Connection connection = stack.connect()) {
            pipeline.launch(PipelineStage.EXECUTOR, pipeline.newExecutor(handlers));
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            UUID id = inRequest(() -> TailraceClient.builder()
                    .tracing(tracing)
                    .outboxMode(OutboxMode.MESSAGE)
                    .build()
                    .outbox()
                    .publish(
                            connection,
                            Event.of("sales.placed").json("\"t0ps3cret\"").standingAlone()));
            awaitCostly()
                    .atMost(PATIENCE)
                    .until(() -> pipeline.run("dlq list --channel billing").contains(id.toString()));
            pipeline.run("dlq replay --channel billing --name sales.*");

            SpanData send = spans("send sales.placed", 1).get(0);
            List<SpanData> attempts = spans("process sales.placed", 4);
            assertThat(attempts)
                    .map(span -> attributes(span).get("tailrace.outcome") + " "
                            + attributes(span).containsKey("tailrace.replay"))
                    .containsExactly("failed false", "failed false", "dead false", "completed true");
            assertThat(attempts).allSatisfy(attempt -> {
                assertThat(attempt.getParentSpanId()).isEqualTo(send.getSpanId());
                assertThat(attempt.getLinks())
                        .map(link -> link.getSpanContext().getSpanId())
                        .containsExactly(send.getSpanId());
                assertThat(attributes(attempt)).containsEntry("messaging.message.id", id.toString());
            });
            SpanData last = attempts.get(3);
            for (String name : List.of("send notify", "process notify", "POST")) {
                SpanData child = spans(name, 1).get(0);
                assertThat(child.getParentSpanId()).as(name).isEqualTo(last.getSpanId());
                last = child;
            }
            assertThat(receiver.contexts).containsExactly(traceparent(last.getSpanId()) + " vendor=1");
            assertThat(exporter.getFinishedSpanItems().toString()).doesNotContain("t0ps3cret");
        }
    }

    @Test
    @Tag("long")
    void runExportsItsLastSpansWhenItStops(Stack stack, @TempDir Path directory) throws Exception {
        try (Receiver receiver = new Receiver();
                Receiver collector = new Receiver();
                Connection connection = stack.connect()) {
            TestPipeline.migrated(stack, settings -> settings).close();
            Path file = Files.writeString(
                    directory.resolve("tailrace.yml"),
                    receiver.asWebhook(PipelineSettings.of(stack, directory)).yaml());
            inRequest(() ->
                    client.commands().schedule(connection, Command.of("notify").standingAlone()));
            try (ChildJvm run = ChildJvm.of(ChildPart.MAIN_CLASS)
                    .heap("384m")
                    .property("logback.configurationFile", "logback.xml")
                    .property("otel.exporter.otlp.endpoint", collector.url())
                    .property("otel.bsp.schedule.delay", "1h")
                    .arguments("run", "--config", file.toString())
                    .start()) {
                await().atMost(PATIENCE).until(() -> !receiver.contexts.isEmpty() || !run.isAlive());
                run.terminate();
                assertThat(run.awaitExit(PATIENCE)).as("%s", run.output()).isZero();
            }
            String context = receiver.contexts.get(0);
            assertThat(context).startsWith("00-" + TRACE).endsWith("-01 vendor=1");
            String spanId = new String(HexFormat.of().parseHex(context.substring(36, 52)), StandardCharsets.ISO_8859_1);
            assertThat(collector.bodies)
                    .singleElement()
                    .asString()
                    .contains("process notify", spanId)
                    .doesNotContain("t0ps3cret");
        }
    }

    private static <T> T inRequest(Callable<T> work) throws Exception {
        SpanContext request = SpanContext.create(
                TRACE,
                PARENT,
                TraceFlags.getSampled(),
                TraceState.builder().put("vendor", "1").build());
        return Context.root().with(Span.wrap(request)).wrap(work).call();
    }

    private static String traceparent(String spanId) {
        return "00-%s-%s-01".formatted(TRACE, spanId);
    }

    private List<SpanData> spans(String name, int count) {
        return await(name)
                .atMost(PATIENCE)
                .until(
                        () -> exporter.getFinishedSpanItems().stream()
                                .filter(span -> span.getName().equals(name))
                                .toList(),
                        found -> found.size() >= count);
    }

    private static Map<String, Object> attributes(SpanData span) {
        Map<String, Object> attributes = new HashMap<>();
        span.getAttributes().forEach((key, value) -> attributes.put(key.getKey(), value));
        return attributes;
    }

    /** Accepts every request. */
    private static final class Receiver implements AutoCloseable {
        final List<String> contexts = new CopyOnWriteArrayList<>();
        final List<String> bodies = new CopyOnWriteArrayList<>();
        private final HttpServer server;

        Receiver() throws IOException {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.createContext("/", exchange -> {
                bodies.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.ISO_8859_1));
                contexts.add(exchange.getRequestHeaders().getFirst("traceparent") + " "
                        + exchange.getRequestHeaders().getFirst("tracestate"));
                exchange.sendResponseHeaders(200, -1);
                exchange.close();
            });
            server.start();
        }

        String url() {
            return "http://127.0.0.1:" + server.getAddress().getPort();
        }

        PipelineSettings asWebhook(PipelineSettings settings) {
            return settings.with("executor.webhooks.notify.url", url() + "/t0ps3cret")
                    .with("executor.webhooks.notify.allow-private", "true");
        }

        @Override
        public void close() {
            server.stop(0);
        }
    }
}
