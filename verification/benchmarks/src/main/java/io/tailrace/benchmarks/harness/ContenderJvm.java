package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.embedded.harness.JavaProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Starts a {@link ContenderProcess} in a child JVM and reads its reports. */
public final class ContenderJvm extends JavaProcess {

    /** A contender that stalls ends by itself, so this limit is never the first to apply. */
    private static final Duration TIMEOUT = Duration.ofDays(1);

    public ContenderJvm(List<String> command, Path log) {
        super(
                "the contender",
                CLASS_PATH,
                Stream.concat(Stream.of("-Dlogback.configurationFile=benchmarks-logback.xml"), command.stream())
                        .toList(),
                log);
    }

    /** Waits for a line with the prefix and returns the rest of it. */
    public String await(String prefix) {
        return awaitLine("'" + prefix.strip() + "'", line -> line.startsWith(prefix), TIMEOUT)
                .substring(prefix.length());
    }

    void requireAlive() {
        if (!isAlive()) {
            throw failure("ended early");
        }
    }

    /** Returns what a contender in live mode has used since the previous call. */
    ResourceUsage interval() {
        return ask(ContenderProcess.RESET, () -> {});
    }

    /** Sends a request, runs a step, and waits for the measurement that answers the request. */
    ResourceUsage ask(String request, Runnable meanwhile) {
        int earlier = output().size();
        send(request);
        meanwhile.run();
        String answer = findLine(earlier, "an answer", line -> line.startsWith(ContenderProcess.ANSWER), TIMEOUT)
                .orElseThrow(() -> failure("did not answer '" + request + "'"));
        return ResourceUsage.of(answer.substring(ContenderProcess.ANSWER.length()));
    }

    /** Waits for the measurement and for a successful exit. */
    ResourceUsage result() {
        ResourceUsage measured = ResourceUsage.of(await(ContenderProcess.RESULT));
        awaitSuccess();
        return measured;
    }

    void awaitSuccess() {
        int status = awaitExit(EXIT_TIMEOUT);
        if (status != 0) {
            throw failure("exited with code " + status);
        }
    }
}
