package io.tailrace.runtime.config;

import io.tailrace.contract.config.Problem;
import java.util.List;
import java.util.stream.Collectors;

/** Thrown when the configuration file is missing or invalid. The message lists all problems. */
public final class InvalidConfigException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient List<Problem> problems;

    public InvalidConfigException(String file, List<Problem> problems) {
        super("%s: %s%n%s"
                .formatted(
                        file,
                        problems.size() == 1 ? "1 problem" : problems.size() + " problems",
                        problems.stream().map(problem -> "  " + problem).collect(Collectors.joining("\n"))));
        this.problems = problems;
    }

    public InvalidConfigException(String message) {
        super(message);
        this.problems = List.of();
    }

    public List<Problem> problems() {
        return problems;
    }
}
