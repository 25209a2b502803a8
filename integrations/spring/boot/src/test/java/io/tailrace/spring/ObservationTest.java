package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.exporter.FinishedSpan;
import io.micrometer.tracing.exporter.SpanReporter;
import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.trace.SpanSpec;
import io.tailrace.client.trace.Tracing;
import io.tailrace.client.trace.W3cContext;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.testing.TailraceTesting;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.MDC;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.micrometer.tracing.opentelemetry.autoconfigure.OpenTelemetryEventPublisherBeansApplicationListener;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.mock.http.client.MockClientHttpResponse;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.web.client.RestClient;

/** Runs rows under the tracers that Boot configures. */
@RealParts
class ObservationTest {
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String PARENT = "00f067aa0ba902b7";

    private final List<FinishedSpan> spans = new CopyOnWriteArrayList<>();
    private final Map<String, String> seen = new HashMap<>();

    @ParameterizedTest
    @CsvSource({"opentelemetry, w3c", "opentelemetry, b3", "brave, w3c", "brave, b3"})
    void attemptContinuesTheRowsTrace(String library, String format, Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        application(library)
                .withPropertyValues(
                        "spring.datasource.url=" + stack.jdbcUrl(),
                        "spring.datasource.username=postgres",
                        "management.tracing.propagation.type=" + format)
                .run(context -> {
                    var meters = new SimpleMeterRegistry();
                    context.getBean(ObservationRegistry.class)
                            .observationConfig()
                            .observationHandler(new DefaultMeterObservationHandler(meters));

                    assertThat(run(context, "unsampled", "00-%s-%s-00".formatted(TRACE, PARENT)))
                            .hasSize(2)
                            .allMatch(row -> row.matches("00-" + TRACE + "-.{16}-00 .*"));
                    assertThat(run(context, "malformed", "00-trace"))
                            .hasSize(2)
                            .allMatch(row -> row.matches("00-.{32}-.{16}-0[13] .*")
                                    && !row.contains(TRACE)
                                    && !row.contains("vendor"));
                    run(context, "fail", "");
                    List<String> rows = run(context, "ship", "00-%s-%s-01".formatted(TRACE, PARENT));

                    FinishedSpan attempt = span("process ship");
                    assertThat(attempt.getParentId()).isEqualTo(PARENT);
                    assertThat(attempt.getLinks()).hasSize(1);
                    for (FinishedSpan send : List.of(span("send template.ship"), span("send context.ship"))) {
                        assertThat(send.getParentId()).isEqualTo(attempt.getSpanId());
                        assertThat(rows)
                                .anyMatch(row -> row.startsWith("00-%s-%s-01".formatted(TRACE, send.getSpanId())));
                    }
                    assertThat(seen).containsEntry("logged", TRACE);
                    assertThat(seen.get(format.equals("b3") ? "b3" : "traceparent"))
                            .contains(TRACE);
                    if (library.equals("opentelemetry") && format.equals("w3c")) {
                        assertThat(rows).allMatch(row -> row.endsWith(" vendor=1"));
                        assertThat(seen).containsEntry("tracestate", "vendor=1");
                    }
                    assertThat(span("process fail").getError()).hasMessage("java.lang.IllegalStateException");
                    assertThat(spans)
                            .noneMatch(span -> span.getName().contains("unsampled")
                                    || span.getTags().toString().contains("t0ps3cret"));
                    assertThat(meters.get("tailrace.process").timers()).hasSize(2);
                    assertThat(meters.get("tailrace.send").timers()).hasSize(1);
                });
    }

    @Test
    void disabledObservationsLeaveTheRowsContext(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        String parent = "00-%s-%s-01".formatted(TRACE, PARENT);
        application("opentelemetry")
                .withPropertyValues(
                        "spring.datasource.url=" + stack.jdbcUrl(),
                        "spring.datasource.username=postgres",
                        "management.observations.enable.tailrace.send=false",
                        "management.observations.enable.tailrace.process=false")
                .run(context ->
                        assertThat(run(context, "ship", parent)).hasSize(2).allMatch(row -> row.startsWith(parent)));
    }

    @Test
    void writeBelongsToTheRequestWithLazyBeansAndNoExecutor(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        application("opentelemetry")
                .withClassLoader(new FilteredClassLoader("io.tailrace.executor", "io.tailrace.runtime"))
                .withBean(LazyInitializationBeanFactoryPostProcessor.class)
                .withPropertyValues("spring.datasource.url=" + stack.jdbcUrl(), "spring.datasource.username=postgres")
                .run(context -> {
                    var transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
                    Observation.createNotStarted("request", context.getBean(ObservationRegistry.class))
                            .observe(() -> transaction.executeWithoutResult(
                                    _ -> context.getBean(TailraceTemplate.class).schedule(Command.of("ship"))));
                    assertThat(span("send ship").getParentId())
                            .isEqualTo(span("request").getSpanId());
                });
    }

    @ParameterizedTest
    @CsvSource({"opentelemetry, b3, 01", "brave, b3, 01", "opentelemetry, w3c, 03", "brave, w3c, 03"})
    void continuesAContextThatTheApplicationWouldNotAccept(String library, String accepted, String flags) {
        var stored = W3cContext.parse("00-%s-%s-%s".formatted(TRACE, PARENT, flags), "vendor=1");
        application(library)
                .withPropertyValues("management.tracing.propagation.consume=" + accepted)
                .run(context -> {
                    try (var attempt = context.getBean(Tracing.class)
                            .start(SpanSpec.messaging(SpanSpec.Kind.PROCESS, "ship", stored))) {
                        assertThat(attempt.context().map(W3cContext::traceId)).contains(TRACE);
                    }
                });
    }

    @ParameterizedTest
    @CsvSource({"tailrace, http, false", "all, http, false", "tailrace, tailrace.send, true"})
    void isOffIfAllItsObservationsAre(String disabled, String enabled, boolean isOn) {
        application("brave")
                .withPropertyValues(
                        "management.observations.enable." + disabled + "=false",
                        "management.observations.enable." + enabled + "=true")
                .run(context -> assertThat(
                                context.getBean(Handlers.class).tracing().isPresent())
                        .isEqualTo(isOn));
    }

    @Test
    void registryWithoutATracerIsOff() {
        application("none").run(context -> {
            assertThat(context).hasSingleBean(ObservationRegistry.class).hasSingleBean(Tracer.class);
            assertThat(context.getBean(Handlers.class).tracing()).isEmpty();
        });
    }

    /** Runs a command with this context, and returns the contexts of the events that it wrote. */
    private List<String> run(ApplicationContext context, String name, String traceparent) throws SQLException {
        DataSource dataSource = context.getBean(DataSource.class);
        JdbcTemplate jdbc = new JdbcTemplate(dataSource);
        Handlers handlers = context.getBean(Handlers.class).toBuilder()
                .add(handler(context, name))
                .build();
        var manager = context.getBean(PlatformTransactionManager.class);
        var transaction = manager.getTransaction(null);
        try {
            var run = TailraceTesting.builder(DataSourceUtils.getConnection(dataSource))
                    .handlers(handlers)
                    .origin(() -> new Origin(null, null, null, null, null, traceparent.isEmpty() ? null : traceparent))
                    .build()
                    .run(Command.of(name).json("\"t0ps3cret\"").header("tracestate", "vendor=1"));
            assertThat(run.error().isPresent()).as("%s", run).isEqualTo(name.equals("fail"));
            return jdbc.query(
                    "SELECT traceparent, headers ->> 'tracestate' FROM tailrace.outbox",
                    (row, _) -> row.getString(1) + " " + row.getString(2));
        } finally {
            manager.rollback(transaction);
        }
    }

    private CommandHandler handler(ApplicationContext context, String name) {
        RestClient partner = RestClient.builder()
                .observationRegistry(context.getBean(ObservationRegistry.class))
                .requestFactory(new SimpleClientHttpRequestFactory())
                .requestInterceptor((request, _, _) -> {
                    seen.putAll(request.getHeaders().toSingleValueMap());
                    return new MockClientHttpResponse();
                })
                .build();
        return CommandHandler.of(name, String.class, (payload, command) -> {
            if (name.equals("fail")) {
                throw new IllegalStateException("cannot use " + payload);
            }
            seen.clear();
            seen.put("logged", String.valueOf(MDC.get("traceId")));
            partner.get().uri("http://partner.invalid").retrieve().toBodilessEntity();
            context.getBean(TailraceTemplate.class).publish(Event.of("template." + name));
            command.outbox().publish(command.connection(), Event.of("context." + name));
            return Result.success();
        });
    }

    private FinishedSpan span(String name) {
        await(name)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() ->
                        assertThat(spans).extracting(FinishedSpan::getName).contains(name));
        return spans.stream()
                .filter(span -> span.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private ApplicationContextRunner application(String library) {
        // SpringApplication does this for an application. It connects OpenTelemetry's context to the MDC.
        OpenTelemetryEventPublisherBeansApplicationListener.addWrapper();
        Class<?>[] configurations = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.matches(".*(" + library + "|observation|tracing)(\\.autoconfigure)?\\.\\w+"))
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new);
        return AutoConfigurationTest.OFFLINE
                .withConfiguration(AutoConfigurations.of(configurations))
                .withInitializer(context ->
                        context.addApplicationListener(new OpenTelemetryEventPublisherBeansApplicationListener()))
                .withBean(SpanReporter.class, () -> spans::add)
                .withPropertyValues(
                        "tailrace.config=classpath:offline.yml",
                        "spring.datasource.hikari.minimum-idle=1",
                        "management.tracing.sampling.probability=1",
                        "management.opentelemetry.tracing.export.schedule-delay=10ms");
    }
}
