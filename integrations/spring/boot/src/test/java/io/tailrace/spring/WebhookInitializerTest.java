package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.ChildJvm;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("servers")
class WebhookInitializerTest {
    /** An application whose bean uses the JVM's HTTP client before the executor starts. */
    public static final class Application {
        Application() {
            HttpRequest.newBuilder().header("Host", "localhost");
        }

        public static void main(String[] arguments) {
            new SpringApplicationBuilder(Application.class)
                    .web(WebApplicationType.NONE)
                    .run(arguments)
                    .close();
        }
    }

    @Test
    @Tag("long")
    void allowsTheHostHeaderBeforeAnyBeanExists() {
        try (ChildJvm child = ChildJvm.of(Application.class)
                .arguments("--tailrace.executor.webhooks[a.b].url=https://hooks.invalid")
                .start()) {
            assertThat(child.awaitExit(Duration.ofMinutes(2)))
                    .as("%s", child.output())
                    .isZero();
        }
    }

    @Test
    void looksForWebhooksInTheFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), "executor: {webhooks: {}}");
        new ApplicationContextRunner()
                .run(context ->
                        assertThat(WebhookInitializer.mentionsWebhooks(context)).isFalse())
                .withPropertyValues("tailrace.config=" + file)
                .run(context ->
                        assertThat(WebhookInitializer.mentionsWebhooks(context)).isTrue());
    }

    @Test
    void looksForTheWebhooksOfSubscriptions(@TempDir Path directory) throws IOException {
        Path without = Files.writeString(directory.resolve("a.yml"), "subscriptions: {crm: {events: [webhook.sent]}}");
        Path with = Files.writeString(directory.resolve("b.yml"), "subscriptions: {crm: {webhook: {url: x}}}");
        assertMentions(false, "tailrace.config=" + without);
        assertMentions(true, "tailrace.config=" + with);
        assertMentions(false, "tailrace.subscriptions.webhook.retry.base=1s");
        assertMentions(true, "tailrace.subscriptions.crm.webhook.url=https://hooks.invalid");
    }

    private static void assertMentions(boolean expected, String property) {
        new ApplicationContextRunner()
                .withPropertyValues(property)
                .run(context -> assertThat(WebhookInitializer.mentionsWebhooks(context))
                        .as(property)
                        .isEqualTo(expected));
    }
}
