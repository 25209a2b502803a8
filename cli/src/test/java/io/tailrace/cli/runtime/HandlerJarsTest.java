package io.tailrace.cli.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.method.AnnotatedHandlers;
import io.tailrace.executor.payload.Jackson2Codec;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandlerJarsTest {

    private static final String SERVICE = "META-INF/services/" + CommandHandler.class.getName();

    @TempDir
    static Path classes;

    @TempDir
    Path directory;

    /** Declared as a service by one test. */
    public static final class CustomCodec extends Jackson2Codec {
        public CustomCodec() {
            super(new ObjectMapper());
        }
    }

    @BeforeAll
    static void compile() throws Exception {
        Path api = Path.of(CommandHandler.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", api.toString()));
        for (String name : List.of("Ship", "Bill", "Fail")) {
            String source = """
                    package shop;
                    import io.tailrace.executor.handler.*;
                    public class %s implements CommandHandler {
                        public java.util.Set<String> names() { return java.util.Set.of(%s.toLowerCase(java.util.Locale.ROOT)); }
                        public Result handle(CommandContext command) { return Result.success(); }
                    }""".formatted(name, name.equals("Fail") ? "((String) null)" : '"' + name + '"');
            arguments.add(
                    Files.writeString(classes.resolve(name + ".java"), source).toString());
        }
        arguments.add(Files.writeString(classes.resolve("Pack.java"), """
                package shop;
                import io.tailrace.executor.method.*;
                public class Pack implements AnnotatedHandlers { @OnCommand(name = "pack") void pack() {} }
                class Wrap { @OnCommand(name = "wrap") void wrap() {} }""").toString());
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
    }

    @Test
    void rejectsJarWithUndiscoverableHandlers() throws IOException {
        assertRefused(jar(Map.of("shop/Ship.class", classBytes("Ship"))), "shop.Ship is not declared", SERVICE);
        assertRefused(
                jar(Map.of("shop/Ship.class", classBytes("Ship"), SERVICE + ".txt", text("shop.Ship"))),
                "is not declared");
        assertRefused(jar(Map.of("BOOT-INF/classes/shop/Ship.class", classBytes("Ship"))), "Spring Boot");
        assertRefused(
                jar(Map.of("BOOT-INF/classes/shop/Ship.class", classBytes("Ship"), SERVICE, text("shop.Ship"))),
                "Spring Boot");
        assertRefused(jar(Map.of("classes/shop/Ship.class", classBytes("Ship"))), "its path in the jar");
        assertRefused(Files.writeString(directory.resolve("cut.jar"), "PK"), "cannot be read as a jar");
        assertRefused(directory, "followed by /*");
    }

    @Test
    void reportsUnusableDeclaredHandler() throws IOException {
        assertRefused(jar(Map.of(SERVICE, text("shop.Gone"))), "Provider shop.Gone not found", "(declared in jar:");
        assertRefused(jar(Map.of(SERVICE, text("\uFEFFshop.Ship"))), "byte order mark");
        byte[] newer = classBytes("Ship");
        newer[7] = 124;
        assertRefused(
                jar(Map.of("shop/Ship.class", newer, SERVICE, text("shop.Ship"))),
                "shop.Ship is compiled for Java 80",
                "--release");
        assertThatThrownBy(() -> load(jar(Map.of("shop/Fail.class", classBytes("Fail"), SERVICE, text("shop.Fail")))))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("shop.Fail.names");
    }

    @ParameterizedTest
    @CsvSource({"shop.Ship, WAIT", "shop.Ship # shop.Bill, DEAD"})
    void commandsWaitWhileAHandlerMayHaveBeenMissed(String declared, ExecutorConfig.MissingHandler policy)
            throws IOException {
        TailraceConfig config = ConfigFile.read(
                "f.yml", "{namespace: a, source: {database: a, user: a}, kafka: {bootstrap-servers: '127.0.0.1:1'}}");
        HandlerJars jars = load(jar(Map.of(
                "shop/Ship.class",
                classBytes("Ship"),
                "shop/Bill.class",
                classBytes("Bill"),
                SERVICE,
                text(declared))));
        assertThat(jars.handlers().names()).containsExactly("ship");
        assertThat(jars.applyTo(config).executor().onMissingHandler()).isEqualTo(policy);
    }

    @Test
    void loadsAnnotatedMethodsOfDeclaredClasses() throws IOException {
        String service = "META-INF/services/" + AnnotatedHandlers.class.getName();
        HandlerJars jars = load(jar(Map.of("shop/Pack.class", classBytes("Pack"), service, text("shop.Pack"))));
        assertThat(jars.handlers().names()).containsExactly("pack");
        assertThat(jars.warnings()).isEmpty();
        assertRefused(jar(Map.of("shop/Pack.class", classBytes("Pack"))), "shop.Pack is not declared", service);
        assertRefused(jar(Map.of("shop/Wrap.class", classBytes("Wrap"))), "implement AnnotatedHandlers");
    }

    @Test
    void acceptsJarWithOnlyPayloadCodec() throws IOException {
        HandlerJars jars = load(
                jar(Map.of("META-INF/services/" + PayloadCodec.class.getName(), text(CustomCodec.class.getName()))));
        assertThat(jars.warnings()).isEmpty();
        assertThat(jars.handlers().payloadCodec()).isPresent();
    }

    private void assertRefused(Path entry, String... fragments) {
        assertThatThrownBy(() -> load(entry))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(entry.toString())
                .hasMessageContainingAll(fragments);
    }

    private HandlerJars load(Path entry) throws IOException {
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {entry.toUri().toURL()}, getClass().getClassLoader())) {
            return HandlerJars.load(loader, List.of(entry));
        }
    }

    private Path jar(Map<String, byte[]> files) throws IOException {
        Path jar = Files.createTempFile(directory, "handlers", ".jar");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                out.putNextEntry(new ZipEntry(file.getKey()));
                out.write(file.getValue());
            }
        }
        return jar;
    }

    private static byte[] classBytes(String name) throws IOException {
        return Files.readAllBytes(classes.resolve(name + ".class"));
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
