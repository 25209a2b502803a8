package io.tailrace.testkit;

import io.tailrace.localservers.harness.JavaProcess;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A child JVM on the test's class path. Its output includes standard error, and a failed wait fails the test. Thread-safe. */
public final class ChildJvm extends JavaProcess {

    /** The options that the root pom gives to this JVM for a quick start. */
    public static final List<String> QUICK_START = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter(option -> option.startsWith("-XX:") || option.startsWith("-Xlog:"))
            .toList();

    private ChildJvm(String mainClass, String classPath, List<String> command) {
        super(mainClass, HangUpSignal.RESTORING_WRAPPER, classPath, command, null);
    }

    public static Builder of(Class<?> main) {
        return new Builder(main.getName());
    }

    public static Builder of(String mainClass) {
        return new Builder(mainClass);
    }

    /** Configures a child JVM. Reusable, but not thread-safe. */
    public static final class Builder {
        private final String mainClass;
        private String heap = "256m";
        private final Map<String, String> properties = new LinkedHashMap<>();
        private final List<String> arguments = new ArrayList<>();
        private String classPath = CLASS_PATH;
        private List<String> options = QUICK_START;

        private Builder(String mainClass) {
            this.mainClass = mainClass;
        }

        /** Sets the maximum heap, as in {@code -Xmx}. */
        public Builder heap(String size) {
            this.heap = size;
            return this;
        }

        /** Replaces the options of a quick start, for a test whose result depends on the garbage collector. */
        public Builder options(String... values) {
            this.options = List.of(values);
            return this;
        }

        /** Prepends an entry to the test's class path. */
        public Builder classPath(Path first) {
            this.classPath = first + java.io.File.pathSeparator + classPath;
            return this;
        }

        public Builder property(String key, String value) {
            properties.put(key, value);
            return this;
        }

        public Builder arguments(String... values) {
            arguments.addAll(List.of(values));
            return this;
        }

        public ChildJvm start() {
            List<String> command = new ArrayList<>();
            command.add("-Xmx" + heap);
            command.addAll(options);
            properties.forEach((key, value) -> command.add("-D" + key + "=" + value));
            command.add(mainClass);
            command.addAll(arguments);
            return new ChildJvm(mainClass, classPath, command);
        }
    }

    /** Afterwards, {@link #output} no longer changes. */
    @Override
    public int awaitExit(Duration timeout) {
        int exitCode = super.awaitExit(timeout);
        awaitEndOfOutput();
        return exitCode;
    }

    @Override
    public RuntimeException failure(String problem) {
        throw new AssertionError(super.failure(problem).getMessage());
    }
}
