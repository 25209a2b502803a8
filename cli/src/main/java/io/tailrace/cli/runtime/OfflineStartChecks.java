package io.tailrace.cli.runtime;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.debezium.DebeziumSettings;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.PropertyProblem;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.router.streams.RouterStateDirectory;
import io.tailrace.router.streams.StreamsPropertiesValidator;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.config.YamlTree;
import io.tailrace.runtime.parts.PartType;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the startup checks that need no server connection, and collects their problems. Routes are checked when the file
 * is read. Single use.
 */
public final class OfflineStartChecks {

    /** Splits a refusal message into its leading configuration key and the rest. */
    private static final Pattern KEY = Pattern.compile("([a-z]+\\.[^\\s:]+|handlers):? (.*)");

    private final Path file;
    private final TailraceConfig config;
    private final Map<String, Integer> lines;
    private final List<Problem> problems = new ArrayList<>();
    private HandlerJars jars = HandlerJars.NONE;

    /** @throws InvalidConfigException if the file cannot be read as a configuration */
    public OfflineStartChecks(Path file) {
        String text = ConfigFile.readText(file);
        this.file = file;
        this.config = ConfigFile.read(file.toString(), text);
        this.lines = YamlTree.parse(file.toString(), text).lines();
    }

    public TailraceConfig config() {
        return config;
    }

    /** Adds the check that only {@code run} needs, because {@code dev} can print a token for its console. */
    public OfflineStartChecks forRun() {
        run(() -> RunningConsole.requireUsers(config));
        return this;
    }

    /**
     * Checks that the given parts could start.
     *
     * @param checkLocalFiles whether to also check certificate files, the state directory and handler jars
     * @return the handlers loaded during the check
     * @throws InvalidConfigException with all problems found
     */
    public HandlerJars verify(Set<PartType> parts, boolean checkLocalFiles) {
        List<PropertyProblem> kafkaProblems = parts.contains(PartType.ROUTER)
                ? StreamsPropertiesValidator.problems(config.kafka())
                : KafkaPropertiesValidator.problems(config.kafka());
        kafkaProblems.stream()
                .filter(problem -> checkLocalFiles || !problem.dependsOnMachine())
                .forEach(problem -> addProblem(problem.key(), problem.message()));
        boolean connects = parts.contains(PartType.ENGINE) || parts.contains(PartType.EXECUTOR);
        for (int i = 0; i < config.sources().size(); i++) {
            var source = config.sources().get(i);
            String section = lines.containsKey("sources") ? "sources[" + i + "]." : "source.";
            if (parts.contains(PartType.ENGINE)) {
                run(section, () -> DebeziumSettings.check(source));
            }
            if (connects && checkLocalFiles) {
                run(section, Sessions.of(source, SessionPurpose.ENGINE)::checkFiles);
            }
        }
        if (parts.contains(PartType.ROUTER) && checkLocalFiles) {
            run(() -> RouterStateDirectory.check(config));
        }
        if (parts.contains(PartType.EXECUTOR)) {
            if (checkLocalFiles) {
                run(() -> jars = HandlerJars.fromClassPath());
            }
            ExecutorChecks.of(config, jars.handlers(), Clock.systemUTC()).forEach(this::run);
        }
        run(() -> RunningConsole.requireOwnPort(config));
        if (!problems.isEmpty()) {
            problems.sort(Comparator.comparingInt(problem -> problem.line().orElse(Integer.MAX_VALUE)));
            throw new InvalidConfigException(file.toString(), problems);
        }
        return jars;
    }

    private void run(Runnable check) {
        run("source.", check);
    }

    private void run(String source, Runnable check) {
        try {
            check.run();
        } catch (StartRefused e) {
            String.valueOf(e.getMessage()).lines().forEach(text -> {
                Matcher matcher = KEY.matcher(text);
                if (matcher.matches()) {
                    addProblem(matcher.group(1).replaceFirst("^source\\.", source), matcher.group(2));
                } else {
                    addProblem("", text);
                }
            });
        }
    }

    private void addProblem(String key, String message) {
        Integer line = lines.get(key);
        problems.add(new Problem(key, line == null ? OptionalInt.empty() : OptionalInt.of(line), message));
    }
}
