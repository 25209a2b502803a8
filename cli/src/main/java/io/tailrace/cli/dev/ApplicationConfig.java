package io.tailrace.cli.dev;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.StartRefused;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.LocalPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the configuration file of an {@link ApplicationStack}: the application's settings, with ports that are free. */
final class ApplicationConfig {

    private static final String HEADER =
            "# Written from the application's settings at each start. PostgreSQL: %s, Kafka: %s\n";
    private static final Pattern PORTS = Pattern.compile(HEADER.formatted("(\\d{1,5})", "(\\d{1,5})"));

    private ApplicationConfig() {}

    /** Keeps the ports of the last run while they are free, so that a connection saved in a tool stays valid. */
    static Path write(Path data, String settings) throws IOException {
        Path file = data.resolve(DevConfig.FILE_NAME);
        int postgres = LocalPorts.findFree();
        int kafka = LocalPorts.findFree();
        if (Files.exists(file) && Files.size(file) > 0) {
            Matcher last = PORTS.matcher(Files.readString(file));
            if (!last.lookingAt()) {
                throw new StartRefused(
                        file + " was not written by a local run: set tailrace.dev.data to another directory");
            }
            postgres = ifFree(Integer.parseInt(last.group(1)), postgres);
            kafka = ifFree(Integer.parseInt(last.group(2)), kafka);
        }
        ObjectNode root = new ObjectMapper().readValue(settings, ObjectNode.class);
        root.withObjectProperty("source").put("port", postgres);
        root.withObjectProperty("kafka").put("bootstrap-servers", "127.0.0.1:" + kafka);
        root.withObjectProperty("router")
                .put("state-directory", data.resolve("state").toString().replace("${", "$${"))
                .put("instance-id", "dev");
        root.putObject("http").put("enabled", false);
        writeContracts(data.resolve("copied-contracts"), root);
        // JSON is YAML.
        String text = HEADER.formatted(postgres, kafka) + root.toPrettyString() + "\n";
        Files.deleteIfExists(file);
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(file, text);
        return file;
    }

    /** The application sends its contract files in base64 with its settings, because they may be on its class path. */
    private static void writeContracts(Path directory, ObjectNode root) throws IOException {
        Directories.delete(directory);
        JsonNode files = root.remove("x-contract-files");
        if (files == null) {
            return;
        }
        for (Map.Entry<String, JsonNode> each : files.properties()) {
            Path file = directory.resolve(each.getKey());
            Files.createDirectories(file.getParent());
            Files.write(file, each.getValue().binaryValue());
        }
        root.withObjectProperty("contracts")
                .put("directory", directory.toAbsolutePath().toString().replace("${", "$${"));
    }

    private static int ifFree(int port, int otherwise) {
        return DevConfig.freePort(port) == port ? port : otherwise;
    }
}
