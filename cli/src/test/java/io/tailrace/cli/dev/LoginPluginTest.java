package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the launcher against a broker whose password only a plug-in in {@code TAILRACE_CLASSPATH} knows. */
@RealParts
@Tag("long")
class LoginPluginTest {

    private static final String PLUGIN = """
            package cloud;

            import java.util.*;
            import javax.security.auth.callback.*;
            import javax.security.auth.login.AppConfigurationEntry;

            public class Login extends org.apache.kafka.common.security.plain.PlainLoginModule {
                public static class Callbacks implements org.apache.kafka.common.security.auth.AuthenticateCallbackHandler {
                    public void configure(Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {}
                    public void close() {}
                    public void handle(Callback[] callbacks) {
                        for (Callback callback : callbacks) {
                            if (callback instanceof NameCallback name) name.setName("shop");
                            if (callback instanceof PasswordCallback password) password.setPassword("token".toCharArray());
                        }
                    }
                }
            }""";

    private static final String CONFIG = """
            namespace: %s
            source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
            kafka:
              bootstrap-servers: "%s"
              properties:
                security.protocol: SASL_PLAINTEXT
                sasl.mechanism: PLAIN
                sasl.jaas.config: cloud.Login required;
                sasl.client.callback.handler.class: cloud.Login$Callbacks
            topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
            router: {state-directory: state}
            executor: {on-missing-handler: dead}
            http: {host: 127.0.0.1, port: 0}
            """;

    @TempDir
    Path home;

    @Test
    void reachesEveryPartAndTheVerbs(Stack stack) throws Exception {
        String sasl = "127.0.0.1:" + LocalPorts.findFree();
        Files.writeString(
                home.resolve("tailrace.yml"),
                CONFIG.formatted(stack.namespace(), stack.postgres().port(), stack.database(), sasl));
        try (EmbeddedBroker broker = EmbeddedBroker.builder()
                        .setting("listeners", "SASL://" + sasl)
                        .setting("advertised.listeners", "SASL://" + sasl)
                        .setting("listener.security.protocol.map", "SASL:SASL_PLAINTEXT")
                        .setting("sasl.enabled.mechanisms", "PLAIN")
                        .setting(
                                "listener.name.sasl.plain.sasl.jaas.config",
                                "org.apache.kafka.common.security.plain.PlainLoginModule required user_shop=token;")
                        .start();
                Terminal terminal = new Terminal(home, home)) {
            terminal.export("export PATH=$HOME/tailrace/bin:$PATH TAILRACE_CONFIG=tailrace.yml\n");
            Terminal.Job without = terminal.start("tailrace config check");
            assertThat(without.awaitExit()).isNotZero();
            assertThat(without.output()).contains("kafka.properties.sasl.", "TAILRACE_CLASSPATH");

            terminal.export("export TAILRACE_CLASSPATH=" + buildPlugin() + "\n");
            terminal.export("export " + stack.postgres().passwordVariable() + "\n");
            run(terminal, "tailrace db migrate");
            Terminal.Job parts = terminal.start("tailrace run");
            // Only engine, router and executor together can make this row a dead letter.
            stack.execute("INSERT INTO tailrace.internal_command (command_name) VALUES ('unhandled')");
            await().atMost(Terminal.TIMEOUT)
                    .untilAsserted(() -> assertThat(new SqlRunner(stack.jdbcUrl())
                                    .number("SELECT count(announced_at) FROM tailrace.internal_command"))
                            .as(parts.output())
                            .isOne());

            await().atMost(Terminal.TIMEOUT)
                    .until(() -> run(terminal, "tailrace dlq list").contains("unhandled"));
            assertThat(parts.output()).doesNotContainIgnoringCase("authentication");
        }
    }

    private Path buildPlugin() throws IOException {
        String source = Files.writeString(home.resolve("Login.java"), PLUGIN).toString();
        String classes = home.resolve("classes").toString();
        Path jar = home.resolve("login.jar");
        runTool("javac", "-proc:none", "-cp", System.getProperty("java.class.path"), "-d", classes, source);
        runTool("jar", "--create", "--file", jar.toString(), "-C", classes, ".");
        return jar;
    }

    private static void runTool(String name, String... arguments) {
        assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }

    private static String run(Terminal terminal, String command) throws IOException, InterruptedException {
        Terminal.Job job = terminal.start(command);
        int exitCode = job.awaitExit();
        assertThat(exitCode).as(job.output()).isZero();
        return job.output();
    }
}
