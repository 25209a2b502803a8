package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.micrometer.tracing.CurrentTraceContext;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.tailrace.client.OriginProvider;
import io.tailrace.client.TailraceCommand;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import tools.jackson.databind.json.JsonMapper;

/** Tests conditions and properties. Nothing connects. */
class AutoConfigurationTest {
    static final ApplicationContextRunner BOOT = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    DataSourceAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class,
                    TailraceAutoConfiguration.class,
                    TailraceHandlersAutoConfiguration.class,
                    TailraceRuntimeAutoConfiguration.class,
                    TailraceAdaptersAutoConfiguration.class));
    static final ApplicationContextRunner OFFLINE = BOOT.withPropertyValues(
                    "spring.datasource.url=jdbc:postgresql://db.invalid/shop",
                    "spring.datasource.username=shop",
                    "tailrace.parts=")
            .withBean(TailraceMigrationAutoConfiguration.WithoutSlot.class);

    private final ApplicationContextRunner runner = OFFLINE.withPropertyValues("tailrace.config=classpath:offline.yml");

    record Sale(int orderId) {}

    @Test
    void publishingNeedsNoOptionalLibrary() {
        OFFLINE.withClassLoader(new FilteredClassLoader(
                        "io.tailrace.executor",
                        "io.tailrace.runtime",
                        "org.apache.kafka",
                        "com.fasterxml",
                        "tools.jackson",
                        "io.micrometer",
                        "org.springframework.security"))
                .run(context -> {
                    assertThat(context)
                            .doesNotHaveBean(Handlers.class)
                            .doesNotHaveBean(TailraceLifecycle.class)
                            .doesNotHaveBean(OriginConfigurations.OriginDecorator.class);
                    assertThatThrownBy(() ->
                                    context.getBean(TailraceTemplate.class).toJson(1))
                            .hasMessageContaining("PayloadWriter");
                });
    }

    @Test
    void collectsScheduleBeans() {
        Schedule report = Schedule.cron("report", "reports.nightly", "@daily");
        runner.withBean(Schedule.class, () -> report)
                .run(context ->
                        assertThat(context.getBean(Handlers.class).schedules()).containsExactly(report));
    }

    @Test
    void beansCanBeSwitchedOff() {
        runner.withPropertyValues("tailrace.enabled=false")
                .run(context -> assertThat(context)
                        .doesNotHaveBean(TailraceTemplate.class)
                        .doesNotHaveBean(TailraceLifecycle.class));
        for (var withoutHealth : List.of(
                runner.withPropertyValues("management.health.tailrace.enabled=false"),
                runner.withClassLoader(new FilteredClassLoader(
                        "org.springframework.boot.health", "org.springframework.boot.kafka")))) {
            withoutHealth.run(context -> assertThat(context)
                    .hasSingleBean(TailraceLifecycle.class)
                    .doesNotHaveBean("tailraceHealthIndicator"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"false", "off", "no", "0", ""})
    void migratesNothingIfToldNotTo(String no) {
        runner.withConfiguration(AutoConfigurations.of(TailraceMigrationAutoConfiguration.class))
                .withPropertyValues("tailrace.migrate=" + no)
                .run(context -> assertThat(context)
                        .doesNotHaveBean(TailraceMigrationAutoConfiguration.SCHEMA_BEAN)
                        .hasBean(TailraceMigrationAutoConfiguration.CHECK_BEAN));
    }

    @Test
    void refusesToGuessWhetherToMigrate() {
        runner.withConfiguration(AutoConfigurations.of(TailraceMigrationAutoConfiguration.class))
                .withPropertyValues("tailrace.migrate=never")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("Invalid boolean value 'never'"));
    }

    @Test
    void refusesUnknownPropertiesButNotEnvironmentVariables() {
        runner.withPropertyValues("tailrace.executor.wrokers=3")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("did you mean tailrace.executor.workers?"));
        runner.withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource(
                                "systemEnvironment", Map.of("TAILRACE_JAVA_OPTS", "-Xmx1g"))))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void analyzerNamesTheMissingFile() {
        OFFLINE.withPropertyValues("tailrace.config=classpath:tailrace.yml")
                .run(context -> assertThat(
                                new StartRefusedAnalyzer().analyze(Objects.requireNonNull(context.getStartupFailure())))
                        .extracting("description")
                        .asString()
                        .contains("classpath:tailrace.yml does not exist"));
    }

    @Test
    void usesTheApplicationsMapperAndPrefersJackson3() {
        var jackson2 = runner.withBean(
                ObjectMapper.class,
                () -> new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE));
        var both = jackson2.withBean(
                JsonMapper.class,
                () -> JsonMapper.builder()
                        .propertyNamingStrategy(tools.jackson.databind.PropertyNamingStrategies.KEBAB_CASE)
                        .build());
        Map.of(jackson2, "{\"order_id\":7}", both, "{\"order-id\":7}")
                .forEach((application, json) -> application.run(context -> {
                    assertThat(context.getBean(TailraceTemplate.class).toJson(new Sale(7)))
                            .isEqualTo(json);
                    var codec = context.getBean(Handlers.class).payloadCodec().orElseThrow();
                    assertThat(codec.read(json.getBytes(StandardCharsets.UTF_8), Sale.class))
                            .isEqualTo(new Sale(7));
                }));
    }

    @Test
    void writesOnlyWhatItsHandlersCanRead() {
        interface Payment {}
        record Cash(long cents) implements Payment {}
        @TailraceCommand("pay")
        record Pay(boolean express, List<Payment> payments) {}
        var sparse = JsonMapper.builder()
                .changeDefaultPropertyInclusion(all -> all.withValueInclusion(JsonInclude.Include.NON_DEFAULT));
        runner.withBean(JsonMapper.class, sparse::build)
                .withBean(CommandHandler.class, () -> CommandHandler.of("pay", Pay.class, (_, _) -> Result.success()))
                .withPropertyValues("tailrace.application-events=false")
                .run(context -> {
                    var tailrace = context.getBean(TailraceTemplate.class);
                    assertThat(tailrace.toJson(new Pay(false, List.of()))).contains("false", "[]");
                    assertThatThrownBy(() -> tailrace.command(new Pay(true, List.of(new Cash(1)))))
                            .hasMessageContainingAll("payments[0]", "@JsonTypeInfo");
                    assertThat(context).doesNotHaveBean(TypedEventListener.class);
                });
    }

    @Test
    void writesWithAMapperThatCannotBeCopied() {
        ObjectMapper own = new ObjectMapper() {}.setDefaultPropertyInclusion(JsonInclude.Include.NON_EMPTY);
        new ApplicationContextRunner()
                .withBean(ObjectMapper.class, () -> own)
                .withUserConfiguration(PayloadWriterConfigurations.Jackson2.class)
                .run(context -> assertThat(context.getBean(PayloadWriter.class).write(List.of(1)))
                        .isEqualTo("[1]"));
    }

    @Test
    void originHasUserAndTrace() {
        var trace = stub(
                TraceContext.class,
                Map.<String, Object>of("traceId", "a".repeat(16), "spanId", "b".repeat(16), "sampled", true));
        var tracer = stub(
                Tracer.class, Map.of("currentTraceContext", stub(CurrentTraceContext.class, Map.of("context", trace))));
        runner.withBean(Tracer.class, () -> tracer).run(context -> {
            var origin = context.getBean(OriginProvider.class);
            try {
                SecurityContextHolder.getContext()
                        .setAuthentication(new TestingAuthenticationToken("u-1", "", "ROLE_A", "x,admin", "b"));
                assertThat(origin.current())
                        .isEqualTo(new Origin(
                                null,
                                "u-1",
                                "ROLE_A,b,tailrace:role=x%2Cadmin",
                                null,
                                null,
                                "00-0000000000000000aaaaaaaaaaaaaaaa-bbbbbbbbbbbbbbbb-01"));
                SecurityContextHolder.getContext()
                        .setAuthentication(new TestingAuthenticationToken("u".repeat(65), "", "b"));
                assertThat(origin.current().userId()).isNull();
            } finally {
                SecurityContextHolder.clearContext();
            }
        });
    }

    private static <T> T stub(Class<T> type, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (_, method, arguments) -> method.getDeclaringClass() == Object.class
                        ? method.invoke(results, arguments)
                        : results.get(method.getName())));
    }
}
