package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the shell functions of {@code launch.sh}, and the image's script. */
class LaunchTest {

    private static final String DEFAULT_OPTIONS = "-Xmx512m -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError";

    @ParameterizedTest
    @CsvSource({
        "TAILRACE_JAVA_OPTS, -Xmx2g, -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError",
        "JAVA_TOOL_OPTIONS, -XX:MaxRAMPercentage=70, -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError",
        "JDK_JAVA_OPTIONS, -Da=b -XX:+UseG1GC, -Xmx512m -XX:+ExitOnOutOfMemoryError",
        "TAILRACE_JAVA_OPTS, -Dsome.GC=-Xmx, " + DEFAULT_OPTIONS,
        "JAVA_TOOL_OPTIONS, -XX:+UseStringDeduplication -XX:+DisableExplicitGC, " + DEFAULT_OPTIONS,
    })
    void userJvmOptionsOverrideDefaults(String variable, String value, String expected) throws Exception {
        assertThat(shell(Map.of(variable, value), "not_replaced " + DEFAULT_OPTIONS))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "run, TAILRACE_JAVA_OPTS, -Da=-Xmx, true",
        "console, TAILRACE_JAVA_OPTS, -Da=b, false",
        "run, TAILRACE_JAVA_OPTS, -Xmx256m, false",
        "run, JAVA_TOOL_OPTIONS, '-Da=b\t-Xms64m', false",
        "run, JAVA_TOOL_OPTIONS, -XX:MaxHeapSize=256m, false",
        "run, JDK_JAVA_OPTIONS, -XX:InitialRAMPercentage=5, false",
        "run, JDK_JAVA_OPTIONS, '\"-Xmx256m\"', false",
        "run, JDK_JAVA_OPTIONS, @options, false",
        "run, _JAVA_OPTIONS, -Xmx256m, false",
        "run, TAILRACE_JAVA_OPTS, -mx256m, false",
    })
    void runStartsWithItsWholeHeapUnlessTheUserStatesASize(String verb, String variable, String value, boolean isWhole)
            throws Exception {
        String script = "find_java() { echo 25 echo; }; lib=/lib; launch " + verb;

        assertThat(shell(Map.of(variable, value), script).contains("-Xms512m")).isEqualTo(isWhole);
    }

    @ParameterizedTest
    @CsvSource({"dlq groups, false", "-c a.yml dlq groups --channel events, false", "dlq list, true", "status, true"})
    void shortVerbsUseOnlyTheQuickCompiler(String verb, boolean isQuick) throws Exception {
        String options =
                shell(Map.of(), "find_java() { echo 25 echo; }; share_classes() { :; }; lib=/lib; launch " + verb);
        assertThat(options).contains("-XX:+UseSerialGC");
        assertThat(options.contains("-XX:TieredStopAtLevel=1")).isEqualTo(isQuick);
    }

    @Test
    void replacesAsciiLocaleWithUtf8() throws Exception {
        assertThat(shell(Map.of("LC_ALL", "C"), "use_utf8; locale charmap")).isEqualTo("UTF-8");
    }

    @Test
    void devKeepsItsClassesApartFromShortVerbsAndRunKeepsNone(@TempDir Path base) throws Exception {
        String script = "open_cache() { cache=$BASE; }; class_list= builder=; share_classes %s || true;"
                + " echo \"${class_list%%.*} $builder\"";
        Map<String, String> variables = Map.of("BASE", base.toString());
        assertThat(shell(variables, script.formatted("dev")))
                .isEqualTo(base + "/servers/dev build_archive_when_listed");
        assertThat(shell(variables, script.formatted("status"))).isEqualTo(base + "/status");
        assertThat(shell(variables, script.formatted("run"))).isEmpty();
        assertThat(shell(variables, script.formatted("-c a.yml run"))).isEmpty();
        assertThat(shell(variables, script.formatted("--config=a.yml status"))).isEqualTo(base + "/status");
    }

    /** A JVM does not start with an option that it does not know. */
    @ParameterizedTest
    @CsvSource({"25, false", "26, true"})
    void allowsFinalFieldMutationOnlyWhereJavaKnowsTheOption(int version, boolean isAllowed) throws Exception {
        String script = "find_java() { echo %d echo; }; lib=/lib; launch run".formatted(version);

        assertThat(shell(Map.of(), script).contains(" --enable-final-field-mutation=ALL-UNNAMED "))
                .isEqualTo(isAllowed);
    }

    @ParameterizedTest
    @CsvSource({
        "status, TAILRACE_JAVA_OPTS, -Xmx2g, -XX:+UseSerialGC -XX:TieredStopAtLevel=1",
        "status, TAILRACE_JAVA_OPTS, -XX:+UseZGC, -XX:TieredStopAtLevel=1",
        "status, JAVA_TOOL_OPTIONS, '-Da=b\t-XX:+UseG1GC\t', -XX:TieredStopAtLevel=1",
        "run engine, TAILRACE_JAVA_OPTS, -Xmx2g, ''",
        "-c a.yml console, TAILRACE_JAVA_OPTS, -Xmx2g, ''",
    })
    void imageTunesShortVerbsAndKeepsTheUsersCollector(
            String arguments, String variable, String value, String expected, @TempDir Path bin) throws Exception {
        String script = "printf '#!/bin/sh\\necho \"$@\"' >\"$BIN/java\"; chmod +x \"$BIN/java\";"
                + " PATH=$BIN:$PATH sh ../deploy/tailrace.sh " + arguments;

        assertThat(shell(Map.of("BIN", bin.toString(), variable, value), script))
                .startsWith((expected + " -XX:+ExitOnOutOfMemoryError --enable-native-access").strip());
    }

    private static String shell(Map<String, String> variables, String script) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-eu", "-c", "home=/; . ./src/main/sh/launch.sh; " + script)
                .redirectErrorStream(true);
        List.of("TAILRACE_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
                .forEach(builder.environment()::remove);
        builder.environment().putAll(variables);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
