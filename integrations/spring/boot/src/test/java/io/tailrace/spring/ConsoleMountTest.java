package io.tailrace.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.ConsoleServlet;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.net.CookieManager;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.catalina.Context;
import org.apache.catalina.authenticator.BasicAuthenticator;
import org.apache.catalina.startup.Tomcat;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;

/** Tests the console in an embedded Tomcat, under the container's login and under Spring Security. */
@RealParts
class ConsoleMountTest {
    private static final AutoConfigurations CONSOLE = AutoConfigurations.of(TailraceConsoleAutoConfiguration.class);
    private static final Pattern HIDDEN = Pattern.compile("type=\"hidden\" name=\"([^\"]+)\" value=\"([^\"]*)\"");
    private static final String WHY = "Störung 🔥";

    private final HttpClient browser =
            HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

    /** The default filter chain has a login and CSRF protection. */
    @EnableWebSecurity
    static class Security {
        @Bean
        InMemoryUserDetailsManager users() {
            return new InMemoryUserDetailsManager(
                    User.withUsername("on-call")
                            .password("{noop}password")
                            .roles("TAILRACE")
                            .build(),
                    User.withUsername("customer")
                            .password("{noop}password")
                            .roles("SHOP")
                            .build());
        }
    }

    @Test
    void isOffUnlessEnabledAndNamesWhatIsMissing() {
        var runner = new WebApplicationContextRunner().withConfiguration(CONSOLE);
        runner.run(context -> assertThat(context).doesNotHaveBean(Console.class));
        var enabled = runner.withPropertyValues("tailrace.console.enabled=true");
        enabled.withPropertyValues("tailrace.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(Console.class));
        enabled.run(
                context -> assertThat(context).getFailure().hasStackTraceContaining("io.tailrace:tailrace-runtime"));
        enabled.withClassLoader(new FilteredClassLoader(Console.class))
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("io.tailrace:tailrace-console"));
    }

    @Test
    void containerLoginNeedsTheRole(Stack stack, @TempDir Path directory) throws Exception {
        Tomcat tomcat = new Tomcat();
        tomcat.setBaseDir(directory.toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.addUser("customer", "password");
        tomcat.addUser("on-call", "password");
        tomcat.addRole("on-call", "operators");
        Context application = tomcat.addContext("/shop", null);
        // Without a constraint, the container lets anonymous requests through.
        application.setPreemptiveAuthentication(true);
        application.getPipeline().addValve(new BasicAuthenticator());
        try (Console console = new Console(prepare(stack), new ConsoleOptions(false, false), Clock.systemUTC())) {
            Tomcat.addServlet(application, "console", new ConsoleServlet(console, "operators"))
                    .addMapping("/ops/*");
            tomcat.start();
            URI base = URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + "/shop/ops");
            assertThat(send(base.resolve("ops/names"), "", "").statusCode()).isEqualTo(403);
            assertOnlyOperatorCanPause(base, "tailrace_token");
            assertWholePageCanBeDiscarded(base, stack);
        } finally {
            tomcat.stop();
            tomcat.destroy();
        }
    }

    @Test
    @Tag("long")
    void formsPassSpringSecuritysCsrfFilter(Stack stack) throws Exception {
        TailraceConfig config = prepare(stack);
        var tomcat = new TomcatServletWebServerFactory(0);
        tomcat.setAddress(InetAddress.getLoopbackAddress());
        // In an application, Boot's encoding filter does this before the CSRF filter reads the form.
        tomcat.addContextCustomizers(context -> context.setRequestCharacterEncoding("UTF-8"));
        var application = new AnnotationConfigServletWebServerApplicationContext();
        new WebApplicationContextRunner(() -> application)
                .withConfiguration(CONSOLE)
                .withUserConfiguration(Security.class)
                .withBean(TomcatServletWebServerFactory.class, () -> tomcat)
                .withBean(TailraceConfig.class, () -> config)
                .withPropertyValues("tailrace.console.enabled=true")
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    int port =
                            Objects.requireNonNull(application.getWebServer()).getPort();
                    assertOnlyOperatorCanPause(URI.create("http://127.0.0.1:" + port + "/tailrace"), "_csrf");
                });
    }

    private void assertOnlyOperatorCanPause(URI base, String requiredField) throws Exception {
        URI names = URI.create(base + "/names");
        assertThat(send(names, "customer", "").statusCode()).isEqualTo(403);
        assertThat(location(send(base, "on-call", ""))).hasToString(base + "/");
        var page = send(names, "on-call", "");
        assertThat(page.headers().firstValue("Content-Security-Policy")).isPresent();
        String form = hiddenFields(page.body()) + "channel=commands&name=ship&why=" + URLEncoder.encode(WHY, UTF_8);
        URI pause = names.resolve("name-pause");
        assertThat(send(pause, "customer", form).statusCode()).isEqualTo(403);
        assertThat(send(pause, "on-call", form.replace(requiredField, "other")).statusCode())
                .isEqualTo(403);
        assertThat(location(send(pause, "on-call", form))).isEqualTo(names);
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(
                        () -> assertThat(send(names, "on-call", "").body()).contains("on-call", WHY));
    }

    /** The ids of these dead letters would together exceed Tomcat's limit for an address. */
    private void assertWholePageCanBeDiscarded(URI base, Stack stack) throws Exception {
        List.of("events.dlq", "events.retry", "operations").forEach(topic -> stack.createTopic(topic, 1));
        Map<String, Object> settings =
                Map.of("bootstrap.servers", stack.bootstrapServers(), "max.in.flight.requests.per.connection", 1);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int n = 0; n < 51; n++) {
                var _ = producer.send(
                        new ProducerRecord<>(stack.namespace() + ".events.dlq", "x".repeat(200) + n, "{}"));
            }
        }
        URI letters = URI.create(base + "/letters?channel=events");
        String list = awaitPage(letters, "51 dead letters");
        String form = list.substring(list.indexOf("class=\"letters\""));
        String ticks = Pattern.compile("type=\"checkbox\" name=\"([^\"]+)\"")
                .matcher(form)
                .results()
                .map(box -> box.group(1) + "=on")
                .collect(Collectors.joining("&"));
        assertThat(form).contains("formaction=\"./discard\"");
        String confirmation =
                awaitPage(letters.resolve("./discard?" + hiddenFields(form) + ticks), "Discard 50 dead letters");
        assertThat(location(send(letters.resolve("discard"), "on-call", hiddenFields(confirmation))))
                .isEqualTo(letters);
        awaitPage(letters, ">1 dead letter<");
    }

    private String awaitPage(URI address, String text) {
        return await().atMost(Duration.ofMinutes(2))
                .until(() -> send(address, "on-call", "").body(), page -> page.contains(text));
    }

    private static String hiddenFields(String page) {
        return HIDDEN.matcher(page)
                .results()
                .map(field -> field.group(1) + "=" + URLEncoder.encode(field.group(2), UTF_8) + "&")
                .collect(Collectors.joining());
    }

    private static URI location(HttpResponse<String> response) {
        assertThat(response.statusCode()).as("%s", response.body()).isEqualTo(303);
        return response.uri().resolve(response.headers().firstValue("Location").orElseThrow());
    }

    private HttpResponse<String> send(URI address, String user, String form) throws Exception {
        var request = HttpRequest.newBuilder(address);
        if (!user.isEmpty()) {
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString((user + ":password").getBytes(UTF_8)));
        }
        if (!form.isEmpty()) {
            request.header("Content-Type", "application/x-www-form-urlencoded")
                    .POST(HttpRequest.BodyPublishers.ofString(form));
        }
        return browser.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static TailraceConfig prepare(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        return ConfigFile.read("test", """
                namespace: %s
                source: {host: 127.0.0.1, port: %s, database: %s, user: postgres}
                kafka: {bootstrap-servers: '%s'}
                topics: {replication: 1, min-insync-replicas: 1, partitions: 1}
                console: {read-only: false}
                """.formatted(
                        stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers()));
    }
}
