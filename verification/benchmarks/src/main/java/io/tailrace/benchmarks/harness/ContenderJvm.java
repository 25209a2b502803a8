package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Starts a measured child JVM, usually a {@link ContenderProcess}, and reads its reports. */
public final class ContenderJvm extends JavaProcess {

    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    public ContenderJvm(String name, List<String> command, Path log) {
        super(
                name,
                CLASS_PATH,
                Stream.concat(Stream.of("-Dlogback.configurationFile=benchmarks-logback.xml"), command.stream())
                        .toList(),
                log);
    }

    /** Waits for a line with the prefix and returns the rest of it. */
    public String await(String prefix, Duration timeout) {
        return awaitLine("'" + prefix.strip() + "'", line -> line.startsWith(prefix), timeout)
                .substring(prefix.length());
    }

    ResourceUsage usage() {
        int earlier = output().size();
        send(ContenderProcess.USAGE);
        String answer = findLine(earlier, "an answer", line -> line.startsWith(ContenderProcess.USAGE), ANSWER_TIMEOUT)
                .orElseThrow(() -> failure("did not report its CPU time"));
        return ResourceUsage.of(answer.substring(ContenderProcess.USAGE.length()));
    }

    /** Unlike {@link #usage}, this gives the JVM no work. */
    public Duration cpuTime() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /** Lets the JVM exit by itself, so that it writes its profile. Kills it if that takes long. */
    void stop() {
        send(ContenderProcess.STOP);
        var _ = Wait.until(STOP_TIMEOUT, 50, () -> !isAlive());
        kill();
    }
}
