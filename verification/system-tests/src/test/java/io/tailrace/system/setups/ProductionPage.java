package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.LocalPorts;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.Repository;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.tools.AclCommand;
import org.apache.kafka.tools.consumer.ConsoleConsumer;

/**
 * Follows docs/run/production.md on servers with TLS and logins, from an empty database to a delivered event. The page's
 * configuration file runs unchanged, and only its variables get other values.
 */
final class ProductionPage {

    /** The database and namespace. It replaces {@code shop}, which the workload has on the same servers. */
    static final String NAME = "store";

    private static final String USER = "tailrace";

    private final ExternalPrograms programs;
    private final SetupDatabase database;
    private final SetupBroker broker;
    private final String page;
    private final String databasePort;
    private final int metricsPort = LocalPorts.findFree();

    ProductionPage(ExternalPrograms programs, SetupDatabase database, SetupBroker broker) throws IOException {
        this.programs = programs;
        this.database = database;
        this.broker = broker;
        page = Files.readString(Repository.path("docs/run/production.md"));
        databasePort = String.valueOf(database.configSection(RightsPage.ENGINE).get("port"));
    }

    void follow() throws Exception {
        database.execute("CREATE DATABASE " + NAME);
        execute("CREATE ROLE store_app LOGIN");
        writeFiles();
        runAndCompare("tailrace config check");

        execute(runUpToPipe("tailrace config print roles"));
        execute("ALTER ROLE " + USER + " PASSWORD '" + SetupCredentials.PASSWORD + "'");
        createKafkaUser();
        broker.runScript(runUpToPipe("tailrace config print acls"), "kafka-acls.sh", AclCommand::main);

        runAndCompare("tailrace db migrate");
        execute("SET ROLE store_app; SELECT tailrace.begin_delivery('jobs', gen_random_uuid())");
        execute(block("CREATE ROLE"));
        execute("SET ROLE store_app_backup; SELECT FROM tailrace.schema_version");
        programs.startServer("production", shell("exec " + block("tailrace run")), "");
        await().atMost(ExternalPrograms.TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(httpGet("/health/ready")).isNotEmpty());

        execute("SET ROLE store_app; " + block("INSERT"));
        // The page's consumer would wait for ever.
        await().atMost(ExternalPrograms.TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(() -> !TopicReader.on(broker.adminAddress())
                        .read(NAME + ".events.sales")
                        .isEmpty());
        assertThat(run(block("kafka-console-consumer.sh").replace("broker-1:9093", broker.adminAddress())))
                .contains("{\"total\": 42}");
        assertThat(httpGet("/metrics")).contains("tailrace_engine_", "tailrace_router_", "tailrace_executor_");
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(ExternalPrograms.TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> runAndCompare("tailrace status"));
    }

    private void writeFiles() throws IOException {
        Map<String, Object> values = Map.of(
                "TAILRACE_CONFIG",
                programs.write("tailrace.yml", unchangedBlock("# Part of the name")),
                "DB_HOST",
                "127.0.0.1",
                "DB_PORT",
                databasePort,
                "DB_PASSWORD",
                SetupCredentials.PASSWORD,
                "KAFKA_BROKERS",
                String.valueOf(broker.configSection(USER).get("bootstrap-servers")),
                "KAFKA_PASSWORD",
                SetupCredentials.PASSWORD,
                "CA_FILE",
                programs.file("ca.crt"),
                "STATE_DIRECTORY",
                programs.file("state"),
                "METRICS_HOST",
                "127.0.0.1",
                "METRICS_PORT",
                metricsPort);
        String variables = block("TAILRACE_CONFIG=");
        for (Map.Entry<String, Object> value : values.entrySet()) {
            assertThat(variables).contains(value.getKey() + "=");
            variables += "%s='%s'\n".formatted(value.getKey(), value.getValue());
        }
        programs.write("variables", variables);
        programs.write("admin.properties", "");
        writeLauncher("tailrace", "io.tailrace.cli.Tailrace");
        writeLauncher("kafka-console-consumer.sh", ConsoleConsumer.class.getName());
    }

    private void writeLauncher(String name, String mainClass) throws IOException {
        String script = "#!/bin/sh\nCLASSPATH='%s' exec '%s' -Xmx512m %s %s \"$@\"\n"
                .formatted(
                        ChildJvm.CLASS_PATH,
                        ExternalPrograms.jdkTool("java"),
                        String.join(" ", ChildJvm.QUICK_START),
                        mainClass);
        assertThat(programs.write(name, script).toFile().setExecutable(true)).isTrue();
    }

    /** The right on the cluster lets Tailrace see that there is one broker. The page has three, and needs no such right. */
    private void createKafkaUser() throws Exception {
        ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        AclBinding describeCluster = new AclBinding(
                new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
                new AccessControlEntry("User:" + USER, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
        try (Admin admin = broker.admin()) {
            admin.alterUserScramCredentials(
                            List.of(new UserScramCredentialUpsertion(USER, scram, SetupCredentials.PASSWORD)))
                    .all()
                    .get();
            admin.createAcls(List.of(describeCluster)).all().get();
        }
    }

    /** Runs the command of a console block, and expects the output below it, in which {@code …} stands for any text. */
    private void runAndCompare(String command) throws IOException, InterruptedException {
        String[] commandAndOutput = block("$ " + command).substring(2).split("\n", 2);
        String shown = Arrays.stream(commandAndOutput[1].strip().split("…", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining("(?s:.*)"));
        assertThat(run(commandAndOutput[0]).strip()).matches(shown);
    }

    /** Returns the script that the page pipes into a server's own tool. */
    private String runUpToPipe(String command) throws IOException, InterruptedException {
        return run(block(command).split("\\|", 2)[0]);
    }

    /** Returns the command's standard output. */
    private String run(String command) throws IOException, InterruptedException {
        // A failure reports the log, which should then have both streams.
        programs.run("production-step", shell(command.strip() + " >output || { cat output; exit 1; }"));
        return Files.readString(programs.file("output"));
    }

    private List<String> shell(String command) {
        return List.of(
                "sh",
                "-ec",
                "cd \"$0\"; PATH=$PWD:$PATH; set -a; . ./variables; " + command,
                programs.file("").toString());
    }

    private String block(String start) {
        return unchangedBlock(start).replace("shop", NAME);
    }

    private String unchangedBlock(String start) {
        Matcher block = Pattern.compile("(?ms)^```\\w+\n(" + Pattern.quote(start) + ".*?)^```")
                .matcher(page);
        assertThat(block.find()).as("a block that starts with '%s'", start).isTrue();
        return block.group(1);
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection("jdbc:postgresql://127.0.0.1:%s/%s?user=postgres&sslmode=disable"
                                .formatted(databasePort, NAME));
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Throws unless the status is a success. */
    private String httpGet(String path) throws IOException {
        try (InputStream body =
                URI.create("http://127.0.0.1:" + metricsPort + path).toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
