package io.tailrace.spring.dev;

import io.tailrace.contract.StartRefused;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * The child JVM with the servers, engine, router and console. Its output goes to the application's log. Its main class
 * describes what the two processes say to each other. Thread-safe.
 */
final class ServersProcess implements AutoCloseable {
    static final String MAIN_CLASS = "io.tailrace.cli.dev.ApplicationStack";

    private static final Log LOG = LogFactory.getLog(ServersProcess.class);
    private static final Pattern READY = Pattern.compile("ready (\\d+) (\\d+) (\\S+)");
    private static final Pattern LOGIN = Pattern.compile("login (\\w+) (.*)");
    private static final Pattern LOG_LINE = Pattern.compile("\\d[-+:.TZ\\d]+ ([A-Z]+) +(.*)");
    private static final int START_TIMEOUT_MINUTES = 5;
    private static final int STOP_TIMEOUT_SECONDS = 60;
    private static final int MAX_PROBLEM_LINES = 60;

    private final Process process;
    private final CompletableFuture<Addresses> ready = new CompletableFuture<>();
    private volatile boolean closed;
    private volatile Login login = Login.UNKNOWN;

    /** Where the running servers listen. */
    record Addresses(int postgresPort, int kafkaPort, String console, Login login) {
        String database() {
            return "jdbc:postgresql://127.0.0.1:" + postgresPort + "/app";
        }

        /** Needs no password in this JVM. */
        String jdbcUrl() {
            return database() + "?" + LocalLogin.parameter(postgresPort, login.password());
        }

        String kafka() {
            return "127.0.0.1:" + kafkaPort;
        }
    }

    /** PostgreSQL's password, and the file that keeps it. */
    record Login(String password, String file) {
        static final Login UNKNOWN = new Login("", "");
    }

    private ServersProcess(Process process) {
        this.process = process;
    }

    /**
     * Starts the child and waits until it is ready.
     *
     * @param data null for temporary data
     * @param settings one line of JSON
     * @throws StartRefused with the cause that the child has printed
     */
    static ServersProcess start(@Nullable Path data, String settings) {
        LOG.info("Starting PostgreSQL, Kafka, engine, router and console, with "
                + (data == null ? "temporary data" : "their data in " + data));
        ServersProcess servers;
        try {
            servers = new ServersProcess(command(data).start());
        } catch (IOException e) {
            throw new StartRefused("cannot start the local servers from %s (%s): choose another directory with -D%s"
                    .formatted(NestedJars.cache(), e, NestedJars.CACHE_PROPERTY));
        }
        Thread reader = new Thread(servers::readOutput, "tailrace-dev");
        reader.setDaemon(true);
        // The thread outlives the class loader that DevTools replaces at a restart.
        reader.setContextClassLoader(ServersProcess.class.getClassLoader());
        reader.start();
        servers.send(settings);
        servers.awaitReady();
        return servers;
    }

    Addresses addresses() {
        return ready.join();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void close() {
        closed = true;
        try {
            process.getOutputStream().close();
            if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (IOException _) {
            process.destroy();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private static ProcessBuilder command(@Nullable Path data) throws IOException {
        // Ctrl-C reaches the whole process group, but the application needs the servers while it shuts down.
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", "trap '' INT; exec \"$@\"", "sh"));
        command.addAll(List.of(
                Path.of(System.getProperty("java.home", ""), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:ReservedCodeCacheSize=128m",
                "-XX:MetaspaceSize=128m",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-D" + NestedJars.CACHE_PROPERTY + "=" + NestedJars.cache()));
        if (Runtime.version().feature() >= 26) {
            command.add("--enable-final-field-mutation=ALL-UNNAMED");
        }
        command.addAll(List.of(StringUtils.tokenizeToStringArray(System.getenv("TAILRACE_JAVA_OPTS"), " ")));
        command.add(MAIN_CLASS);
        if (data != null) {
            command.add(data.toString());
        }
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        // These hold the application's debugger port and Java agents.
        List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS").forEach(builder.environment()::remove);
        // The process must log as text, which LOG_LINE parses.
        builder.environment().remove("TAILRACE_LOG_FORMAT");
        builder.environment().put("CLASSPATH", NestedJars.classPath());
        return builder;
    }

    private void send(String settings) {
        try {
            process.getOutputStream().write((settings + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
        } catch (IOException e) {
            LOG.debug("The child has ended already, and its output says why", e);
        }
    }

    private void awaitReady() {
        String problem;
        try {
            ready.get(START_TIMEOUT_MINUTES, TimeUnit.MINUTES);
            return;
        } catch (ExecutionException e) {
            problem = e.getCause() instanceof IOException cause ? cause.getMessage() : e.toString();
        } catch (TimeoutException _) {
            problem = "They were not ready after " + START_TIMEOUT_MINUTES + " minutes; see their log above.";
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            problem = "The start was interrupted.";
        }
        close();
        throw new StartRefused("the local servers did not start:\n" + problem);
    }

    private void readOutput() {
        Deque<String> problems = new ArrayDeque<>();
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                accept(line, problems);
            }
        } catch (IOException e) {
            problems.add(e.toString());
        }
        problems.add(
                "Their process ended with status " + process.onExit().join().exitValue() + ".");
        String cause = String.join("\n", problems);
        if (!ready.completeExceptionally(new IOException(cause)) && !closed) {
            LOG.error("The local servers have stopped. Restart the application to start them again.\n" + cause);
        }
    }

    private void accept(String line, Deque<String> problems) {
        Matcher ports = READY.matcher(line);
        Matcher log = LOG_LINE.matcher(line);
        Matcher password = LOGIN.matcher(line);
        if (password.matches()) {
            login = new Login(password.group(1), password.group(2));
        } else if (ports.matches()) {
            ready.complete(new Addresses(
                    Integer.parseInt(ports.group(1)), Integer.parseInt(ports.group(2)), ports.group(3), login));
        } else if (!log.matches() || log.group(1).equals("ERROR")) {
            String text = log.matches() ? log.group(2) : line;
            LOG.error(text);
            problems.add(text);
            if (problems.size() > MAX_PROBLEM_LINES) {
                problems.remove();
            }
        } else if (log.group(1).equals("WARN")) {
            LOG.warn(log.group(2));
        } else {
            LOG.info(log.group(2));
        }
    }
}
