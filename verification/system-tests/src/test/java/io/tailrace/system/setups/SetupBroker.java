package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.localservers.LocalPorts;
import io.tailrace.testkit.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs the Kafka broker of a server setup in a child JVM. The parts log in with SCRAM; the test administers the broker
 * through a second listener.
 */
final class SetupBroker {

    private static final String SETTINGS = """
            process.roles=broker,controller
            node.id=1
            listeners=PARTS://127.0.0.1:%1$d,ADMIN://127.0.0.1:%2$d,CONTROLLER://127.0.0.1:%3$d
            advertised.listeners=PARTS://127.0.0.1:%1$d,ADMIN://127.0.0.1:%2$d
            controller.quorum.voters=1@127.0.0.1:%3$d
            listener.security.protocol.map=PARTS:%4$s,ADMIN:PLAINTEXT,CONTROLLER:PLAINTEXT
            log.dirs=%5$s
            inter.broker.listener.name=ADMIN
            controller.listener.names=CONTROLLER
            sasl.enabled.mechanisms=SCRAM-SHA-256
            listener.name.parts.scram-sha-256.sasl.jaas.config=%6$s required;
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users=User:ANONYMOUS
            auto.create.topics.enable=false
            offsets.topic.replication.factor=1
            offsets.topic.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            transaction.state.log.num.partitions=1
            group.initial.rebalance.delay.ms=0
            broker.session.timeout.ms=120000
            log.cleaner.dedupe.buffer.size=4194304
            """;
    private static final String LOGGING = """
            <configuration>
              <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %level %msg%n</pattern></encoder></appender>
              <logger name="kafka.authorizer.logger" level="INFO"/>
              <logger name="kafka.server.KafkaRaftServer" level="INFO"/>
              <logger name="org.apache.kafka.common.utils" level="INFO"/>
              <root level="WARN"><appender-ref ref="out"/></root>
            </configuration>
            """;
    private static final String LOGIN_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";

    private final ServerSetup setup;
    private final ExternalPrograms programs;
    private final int port = LocalPorts.findFree();
    private final int adminPort = LocalPorts.findFree();

    SetupBroker(ServerSetup setup, ExternalPrograms programs) {
        this.setup = setup;
        this.programs = programs;
    }

    /** Starts the broker, with logins and without ACLs. */
    void start(List<String> jars, Path data) throws Exception {
        String settings = SETTINGS.formatted(port, adminPort, LocalPorts.findFree(), protocol(), data, LOGIN_MODULE);
        if (setup.has(SetupTrait.TLS)) {
            Path keys = programs.write(
                    "server.pem",
                    Files.readString(programs.file("server.key")) + Files.readString(programs.file("server.crt")));
            settings += "ssl.keystore.type=PEM\nssl.keystore.location=" + keys + "\n";
        }
        if (setup.has(SetupTrait.TOPIC_POLICY)) {
            settings += "create.topic.policy.class.name=" + HostedTopicPolicy.class.getName() + "\n";
        }
        String file = programs.write("kafka.properties", settings).toString();
        programs.run(
                "format",
                javaCommand(
                        jars,
                        "kafka.tools.StorageTool",
                        "format",
                        "-t",
                        Uuid.randomUuid().toString(),
                        "-c",
                        file));
        programs.startServer("kafka", javaCommand(jars, "kafka.Kafka", file), "Kafka Server started");
        try (Admin admin = admin()) {
            ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
            for (String principal : RightsPage.PRINCIPALS) {
                admin.alterUserScramCredentials(
                                List.of(new UserScramCredentialUpsertion(principal, scram, SetupCredentials.PASSWORD)))
                        .all()
                        .get();
            }
        }
    }

    /** The version that the running broker reports. */
    String version() throws IOException {
        return Pattern.compile("Kafka version: (\\S+)")
                .matcher(programs.readLog("kafka"))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    String adminAddress() {
        return "127.0.0.1:" + adminPort;
    }

    Admin admin() {
        return Admin.create(Map.<String, Object>of("bootstrap.servers", adminAddress()));
    }

    /** The section {@code kafka} of a principal's configuration. */
    Map<String, Object> configSection(String principal) {
        Map<String, String> properties = new HashMap<>();
        properties.put("security.protocol", protocol());
        properties.put("sasl.mechanism", "SCRAM-SHA-256");
        properties.put(
                "sasl.jaas.config",
                "%s required username=\"%s\" password=\"%s\";"
                        .formatted(LOGIN_MODULE, principal, SetupCredentials.PASSWORD));
        if (setup.has(SetupTrait.TLS)) {
            properties.put("ssl.truststore.type", "PEM");
            properties.put("ssl.truststore.location", programs.file("ca.crt").toString());
        }
        return Map.of("bootstrap-servers", "127.0.0.1:" + port, "properties", properties);
    }

    /** A list of transactions leaves out those of other users. The broker logs each as denied, but refuses nothing. */
    Stream<String> denials() throws IOException {
        return Pattern.compile("User:\\w+ is Denied .* for request = \\w+")
                .matcher(programs.readLog("kafka"))
                .results()
                .map(found -> found.group())
                .filter(denial -> !denial.endsWith("= ListTransactions") || denial.contains(".router"));
    }

    /**
     * Runs a printed script as the administrator. A shell expands its lines; Kafka's own tool then runs each call in this
     * JVM, which saves a JVM start for each.
     *
     * @param tool the program that the script calls
     */
    void runScript(String script, String tool, Consumer<String[]> main) throws Exception {
        Files.setPosixFilePermissions(
                programs.write(tool, "#!/bin/sh\nprintf '%s\\t' \"$@\"; echo\n"),
                PosixFilePermissions.fromString("rwx------"));
        String calls = programs.run(
                tool + "-calls",
                List.of(
                        "env",
                        "PATH=" + programs.file("") + ":" + System.getenv("PATH"),
                        "BROKER=" + adminAddress(),
                        "ADMIN=",
                        "sh",
                        "-c",
                        script));
        PrintStream console = System.out;
        Exit.setExitProcedure(
                (code, message) -> assertThat(code).as("%s: %s", tool, message).isZero());
        try (PrintStream log = new PrintStream(programs.file(tool + ".log").toFile(), StandardCharsets.UTF_8)) {
            System.setOut(log);
            calls.lines().forEach(call -> main.accept(call.split("\t")));
        } finally {
            System.setOut(console);
            Exit.resetExitProcedure();
        }
    }

    private String protocol() {
        return setup.has(SetupTrait.TLS) ? "SASL_SSL" : "SASL_PLAINTEXT";
    }

    private List<String> javaCommand(List<String> jars, String... arguments) throws IOException {
        Stream<String> loggingAndPolicy = ExternalPrograms.ownClassPath().stream()
                .filter(entry -> entry.matches(".*/((logback|slf4j-api)-[^/]*|test-classes)"));
        List<String> command = new ArrayList<>(List.of(
                ExternalPrograms.jdkTool("java"),
                "-Xmx512m",
                "-Dlogback.configurationFile=" + programs.write("kafka-logback.xml", LOGGING),
                "-cp",
                Stream.concat(loggingAndPolicy, jars.stream()).collect(Collectors.joining(File.pathSeparator))));
        command.addAll(ChildJvm.QUICK_START);
        command.addAll(List.of(arguments));
        return command;
    }
}
