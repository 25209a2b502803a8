package io.tailrace.cli.runtime;

import io.tailrace.broker.KafkaCheck;
import io.tailrace.cli.config.ConfigFile;
import io.tailrace.cli.config.ConfigRefused;
import io.tailrace.cli.config.YamlTree;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.log.DebeziumSettings;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.router.topology.LocalState;
import io.tailrace.router.topology.StreamsProperties;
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
public final class StartChecks {

    /** Splits a refusal message into its leading configuration key and the rest. */
    private static final Pattern KEY = Pattern.compile("([a-z]+\\.[^\\s:]+|handlers):? (.*)");

    private final Path file;
    private final TailraceConfig config;
    private final Map<String, Integer> lines;
    private final List<Problem> problems = new ArrayList<>();
    private HandlerJars jars = HandlerJars.NONE;

    /** @throws ConfigRefused if the file cannot be read as a configuration */
    public StartChecks(Path file) {
        String text = ConfigFile.text(file);
        this.file = file;
        this.config = ConfigFile.read(file.toString(), text);
        this.lines = YamlTree.parse(file.toString(), text).lines();
    }

    public TailraceConfig config() {
        return config;
    }

    /**
     * Checks that the given parts could start.
     *
     * @param onThisMachine whether to also check certificate files, the state directory and handler jars
     * @return the handlers loaded during the check
     * @throws ConfigRefused with all problems found
     */
    public HandlerJars require(Set<PartName> parts, boolean onThisMachine) {
        List<Problem> ofKafka = parts.contains(PartName.ROUTER)
                ? StreamsProperties.problems(config.kafka())
                : KafkaCheck.problems(config.kafka());
        ofKafka.stream()
                .filter(problem -> onThisMachine || !KafkaCheck.dependsOnMachine(problem))
                .forEach(problem -> add(problem.key(), problem.message()));
        boolean connects = parts.contains(PartName.ENGINE) || parts.contains(PartName.EXECUTOR);
        for (int i = 0; i < config.sources().size(); i++) {
            var source = config.sources().get(i);
            String section = lines.containsKey("sources") ? "sources[" + i + "]." : "source.";
            if (parts.contains(PartName.ENGINE)) {
                run(section, () -> DebeziumSettings.check(source));
            }
            if (connects && onThisMachine) {
                run(section, Sessions.of(source, Purpose.ENGINE)::checkFiles);
            }
        }
        if (parts.contains(PartName.ROUTER) && onThisMachine) {
            run(() -> LocalState.check(config));
        }
        if (parts.contains(PartName.EXECUTOR)) {
            if (onThisMachine) {
                run(() -> jars = HandlerJars.onClassPath());
            }
            ExecutorChecks.of(config, jars.handlers(), Clock.systemUTC()).forEach(this::run);
        }
        if (!problems.isEmpty()) {
            problems.sort(Comparator.comparingInt(problem -> problem.line().orElse(Integer.MAX_VALUE)));
            throw new ConfigRefused(file.toString(), problems);
        }
        return jars;
    }

    private void run(Runnable check) {
        run("source.", check);
    }

    private void run(String source, Runnable check) {
        try {
            check.run();
        } catch (StartRefused refused) {
            String.valueOf(refused.getMessage()).lines().forEach(text -> {
                Matcher keyed = KEY.matcher(text);
                if (keyed.matches()) {
                    add(keyed.group(1).replaceFirst("^source\\.", source), keyed.group(2));
                } else {
                    add("", text);
                }
            });
        }
    }

    private void add(String key, String message) {
        Integer line = lines.get(key);
        problems.add(new Problem(key, line == null ? OptionalInt.empty() : OptionalInt.of(line), message));
    }
}
