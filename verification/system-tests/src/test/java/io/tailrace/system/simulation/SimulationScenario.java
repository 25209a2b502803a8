package io.tailrace.system.simulation;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A sequence of simulation steps.
 *
 * <p>The text form has one step per line: the record's name and its values, as in {@code Command c1 k1 PT0S F}. An
 * empty string is written as {@code -}.
 */
record SimulationScenario(List<SimulationStep> steps) {

    private static final String EMPTY = "-";

    SimulationScenario {
        steps = List.copyOf(steps);
    }

    long count(Class<? extends SimulationStep> kind) {
        return steps.stream().filter(kind::isInstance).count();
    }

    /** Parses the output of {@link #toString()}. */
    static SimulationScenario parse(String text) {
        return new SimulationScenario(text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .map(SimulationScenario::parseStep)
                .toList());
    }

    private static SimulationStep parseStep(String line) {
        String[] tokens = line.split(" +", -1);
        Class<?> type = Stream.of(SimulationStep.class, Intervention.class)
                .flatMap(each -> Arrays.stream(each.getDeclaredClasses()))
                .filter(each -> each.getSimpleName().equals(tokens[0]))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("Unknown step " + tokens[0]));
        RecordComponent[] components = type.getRecordComponents();
        Object[] values = new Object[components.length];
        for (int i = 0; i < components.length; i++) {
            values[i] = parseValue(components[i].getType(), tokens[i + 1]);
        }
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(
                    Arrays.stream(components).map(RecordComponent::getType).toArray(Class[]::new));
            return (SimulationStep) constructor.newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(line, e);
        }
    }

    private static Object parseValue(Class<?> type, String token) {
        if (type == int.class) {
            return Integer.parseInt(token);
        }
        if (type == Duration.class) {
            return Duration.parse(token);
        }
        if (type.isEnum()) {
            return Arrays.stream(type.getEnumConstants())
                    .filter(each -> each.toString().equals(token))
                    .findAny()
                    .orElseThrow();
        }
        return token.equals(EMPTY) ? "" : token;
    }

    @Override
    public String toString() {
        return steps.stream().map(SimulationScenario::format).collect(Collectors.joining("\n"));
    }

    private static String format(SimulationStep step) {
        return Stream.concat(
                        Stream.of(step.getClass().getSimpleName()),
                        Arrays.stream(step.getClass().getRecordComponents()).map(component -> format(step, component)))
                .collect(Collectors.joining(" "));
    }

    private static String format(SimulationStep step, RecordComponent component) {
        try {
            String value = component.getAccessor().invoke(step).toString();
            return value.isEmpty() ? EMPTY : value;
        } catch (IllegalAccessException | InvocationTargetException e) {
            throw new IllegalStateException(String.format(Locale.ROOT, "%s of %s", component, step), e);
        }
    }
}
